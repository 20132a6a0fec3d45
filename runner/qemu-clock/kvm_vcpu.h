// SPDX-License-Identifier: GPL-2.0-or-later
// The requests to KVM that kvm_clock.c needs. `vcpu` is the file descriptor of a vCPU that is not in KVM_RUN.
// A request that fails ends QEMU.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

enum { MSR_TSC = 0x10 };

/// Stops KVM from polling before a halt, which would only use CPU time.
void disable_halt_polling(int vm);
/// Blocks the signal in this thread except during KVM_RUN, so that it interrupts nothing else.
void allow_signal_only_in_guest(int vcpu, int number);

/// Returns whether the vCPU has executed HLT, or waits for another vCPU to start it.
bool is_halted(int vcpu);
/// Returns the guest TSC at which a halted vCPU will wake: 0 for now or unknown, UINT64_MAX for never.
uint64_t wakeup_tsc(int vcpu, bool interrupts_enabled);

/// Makes the guest's TSC the host's plus `offset`, and moves the pending timer with it.
void set_tsc_offset(int vcpu, uint64_t offset);
/// Ends QEMU unless the guest's TSC is the host's plus `offset`. It is not if KVM scales the TSC, or corrects
/// it on a host whose TSC is unstable or which was suspended.
void verify_tsc_offset(int vcpu, uint64_t offset);

#pragma GCC visibility pop
