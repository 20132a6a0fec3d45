// SPDX-License-Identifier: GPL-2.0-or-later
#define _GNU_SOURCE
#include "kvm_vcpu.h"

#include <errno.h>
#include <linux/kvm.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <x86intrin.h>

#include "qemu_clock.h"

enum {
  MSR_TSC_DEADLINE = 0x6e0,
  APIC_IRR = 0x200,  ///< eight words of pending interrupts, 16 bytes apart
  APIC_LVT_TIMER = 0x320,
  APIC_LVT0 = 0x350,
  LVT_MASKED = 1 << 16,
  LVT_TIMER_MODE = 3 << 17,
  LVT_TIMER_TSC_DEADLINE = 2 << 17,
};

// ioctl() would be the wrapper in kvm_clock.c.
#define CALL_KVM(fd, request, argument) \
  (syscall(SYS_ioctl, fd, request, argument) < 0 ? die(#request, strerror(errno)) : (void)0)

static uint64_t access_msr(int vcpu, unsigned long get_or_set_msrs, uint32_t index, uint64_t value) {
  uint64_t list[] = {1, index, value};  // struct kvm_msrs with one entry
  if (syscall(SYS_ioctl, vcpu, get_or_set_msrs, list) != 1)
    die("KVM", "no access to the guest's TSC or its deadline");
  return list[2];
}

static uint64_t read_msr(int vcpu, uint32_t index) {
  return access_msr(vcpu, KVM_GET_MSRS, index, 0);
}

void disable_halt_polling(int vm) {
  const struct kvm_enable_cap no_polling = {.cap = KVM_CAP_HALT_POLL};
  CALL_KVM(vm, KVM_ENABLE_CAP, &no_polling);
}

void allow_signal_only_in_guest(int vcpu, int number) {
  sigset_t added, blocked;
  sigemptyset(&added);
  sigaddset(&added, number);
  pthread_sigmask(SIG_BLOCK, &added, &blocked);
  sigdelset(&blocked, number);
  uint32_t mask[3] = {8};  // struct kvm_signal_mask with the kernel's sigset_t
  memcpy(mask + 1, &blocked, 8);
  CALL_KVM(vcpu, KVM_SET_SIGNAL_MASK, mask);
}

bool is_halted(int vcpu) {
  struct kvm_mp_state state;
  CALL_KVM(vcpu, KVM_GET_MP_STATE, &state);
  return state.mp_state == KVM_MP_STATE_HALTED || state.mp_state == KVM_MP_STATE_UNINITIALIZED ||
         state.mp_state == KVM_MP_STATE_INIT_RECEIVED;
}

uint64_t wakeup_tsc(int vcpu, bool interrupts_enabled) {
  struct kvm_vcpu_events events;
  CALL_KVM(vcpu, KVM_GET_VCPU_EVENTS, &events);
  if (events.nmi.pending && !events.nmi.masked) return 0;
  if (!interrupts_enabled) return UINT64_MAX;
  // KVM clears the deadline when it sets the timer's bit in the IRR, so the deadline is read first.
  const uint64_t deadline = read_msr(vcpu, MSR_TSC_DEADLINE);
  uint32_t apic[KVM_APIC_REG_SIZE / 4];
  CALL_KVM(vcpu, KVM_GET_LAPIC, apic);
  for (int i = 0; i < 8; ++i)
    if (apic[APIC_IRR / 4 + 4 * i] != 0) return 0;
  // The interrupts of the PIC, which Linux uses with `noapic`, do not show in the IRR.
  if ((apic[APIC_LVT0 / 4] & LVT_MASKED) == 0) return 0;
  // With another timer, as early in the boot, the node stays busy, which is slow but correct.
  const uint32_t timer = apic[APIC_LVT_TIMER / 4];
  if ((timer & LVT_TIMER_MODE) != LVT_TIMER_TSC_DEADLINE) return 0;
  return deadline == 0 || (timer & LVT_MASKED) != 0 ? UINT64_MAX : deadline;
}

void set_tsc_offset(int vcpu, uint64_t offset) {
  // A write to the TSC itself would not do: KVM takes a step of less than a second for a request to
  // synchronize the vCPUs, and ignores it.
  const struct kvm_device_attr attribute = {
      .group = KVM_VCPU_TSC_CTRL, .attr = KVM_VCPU_TSC_OFFSET, .addr = (uintptr_t)&offset};
  CALL_KVM(vcpu, KVM_SET_DEVICE_ATTR, &attribute);
  // KVM converts the deadline to host time only when it is written.
  const uint64_t deadline = read_msr(vcpu, MSR_TSC_DEADLINE);
  if (deadline != 0) access_msr(vcpu, KVM_SET_MSRS, MSR_TSC_DEADLINE, deadline);
}

void verify_tsc_offset(int vcpu, uint64_t offset) {
  // RDTSC is not ordered, and the thread may move to another CPU.
  const int64_t tolerated_ticks = 100000;
  const uint64_t before = __rdtsc(), host = read_msr(vcpu, MSR_TSC) - offset, after = __rdtsc();
  if ((int64_t)(before - host) > tolerated_ticks || (int64_t)(host - after) > tolerated_ticks)
    die("KVM", "the host has scaled or moved the guest's TSC");
}
