// SPDX-License-Identifier: GPL-2.0-or-later
// QEMU gives a TCG guest the host's time stamp counter (TSC). It reads the counter with an inlined rdtsc
// instruction in three functions (cpu_get_host_ticks() in include/qemu/timer.h, used by cpu-timers.c), so
// there is no symbol to interpose. Linux can make rdtsc trap (PR_SET_TSC, prctl(2)), but that does not work
// in every virtual machine. This file therefore patches the code in memory: each rdtsc becomes a jump to a
// trampoline that reads the lab clock.
#define _GNU_SOURCE
#include "guest_tsc.h"

#include <dlfcn.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>

#ifdef __x86_64__

#define MILLION 1000000
#define PAGE 4096UL
/// Number of bytes to search for rdtsc from the start of a QEMU function. Each patched function is shorter
/// than this.
#define SEARCH_BYTES 512

/// The code to replace: rdtsc; shl $32, %rdx; mov %eax, %eax; or. One more byte follows, which selects rax or
/// rdx as the destination of the `or`. read_lab_tsc() returns the value in both.
static const unsigned char rdtsc_code[] = {0x0f, 0x31, 0x48, 0xc1, 0xe2, 0x20, 0x89, 0xc0, 0x48, 0x09};
#define RDTSC_CODE_SIZE (sizeof rdtsc_code + 1)

/// The trampoline skips the 128-byte red zone below the stack pointer, and preserves all registers except rax
/// and rdx. patch_tsc_read() fills in the two zero operands: the address of read_lab_tsc() and the jump back.
static const unsigned char trampoline_code[] = {
    0x48, 0x8d, 0x64, 0x24, 0x80,                 // lea -128(%rsp), %rsp
    0x48, 0xb8, 0,    0,    0,    0, 0, 0, 0, 0,  // movabs $0, %rax
    0xff, 0xd0,                                   // call *%rax
    0x48, 0x8d, 0xa4, 0x24, 0x80, 0, 0, 0,        // lea 128(%rsp), %rsp
    0xe9, 0,    0,    0,    0,                    // jmp 0
};
#define CALL_TARGET_OFFSET 7

static int64_t tsc_khz;
static int64_t (*tsc_now)(void);

__attribute__((used)) static uint64_t lab_ticks(void) {
  const int64_t now = tsc_now();
  return (uint64_t)(now / MILLION * tsc_khz + now % MILLION * tsc_khz / MILLION);
}

void read_lab_tsc(void);
__asm__(
    ".text\n"
    ".local read_lab_tsc\n"
    "read_lab_tsc:\n"
    "  push %rbp\n  mov %rsp, %rbp\n"
    "  push %rcx\n  push %rsi\n  push %rdi\n  push %r8\n  push %r9\n  push %r10\n  push %r11\n  push %rbx\n"
    "  mov %rsp, %rbx\n  and $-16, %rsp\n"
    "  call lab_ticks\n"
    "  mov %rax, %rdx\n"
    "  mov %rbx, %rsp\n"
    "  pop %rbx\n  pop %r11\n  pop %r10\n  pop %r9\n  pop %r8\n  pop %rdi\n  pop %rsi\n  pop %rcx\n  pop %rbp\n"
    "  ret\n");

/// Maps a page within reach of a relative jump (2 GiB) from `code`.
static unsigned char* map_page_near(uintptr_t code) {
  for (uintptr_t at = (code & ~(PAGE - 1)) - 16 * PAGE; code - at < 1UL << 30; at -= 16 * PAGE) {
    void* page = mmap((void*)at, PAGE, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    if (page != MAP_FAILED) return page;
  }
  return NULL;
}

static void write_jump_instruction(unsigned char* at, const unsigned char* to) {
  const int32_t distance = (int32_t)(to - (at + 5));
  at[0] = 0xe9;
  memcpy(at + 1, &distance, sizeof distance);
}

/// Replaces the first TSC read in `function` by a jump to `detour`. Returns 0 on success.
static int patch_tsc_read(unsigned char* function, unsigned char* detour) {
  for (unsigned char* at = function; at < function + SEARCH_BYTES; ++at) {
    if (memcmp(at, rdtsc_code, sizeof rdtsc_code) != 0) continue;
    const uintptr_t first = (uintptr_t)at & ~(PAGE - 1);
    const size_t size = (uintptr_t)at + RDTSC_CODE_SIZE - first;
    if (mprotect((void*)first, size, PROT_READ | PROT_WRITE | PROT_EXEC) != 0) return -1;
    void (*const reader)(void) = read_lab_tsc;
    memcpy(detour, trampoline_code, sizeof trampoline_code);
    memcpy(detour + CALL_TARGET_OFFSET, &reader, sizeof reader);
    write_jump_instruction(detour + sizeof trampoline_code - 5, at + RDTSC_CODE_SIZE);
    write_jump_instruction(at, detour);
    return mprotect((void*)first, size, PROT_READ | PROT_EXEC);
  }
  return -1;
}

const char* replace_guest_tsc(int64_t khz, int64_t (*now_ns)(void)) {
  static const char* const functions[] = {"cpu_get_ticks", "cpu_enable_ticks", "cpu_disable_ticks"};
  tsc_khz = khz;
  tsc_now = now_ns;
  unsigned char* detours = NULL;
  for (size_t i = 0; i < 3; ++i) {
    unsigned char* function = dlsym(RTLD_DEFAULT, functions[i]);
    if (function == NULL) return "this QEMU does not export the functions that read the time stamp counter";
    if (detours == NULL) detours = map_page_near((uintptr_t)function);
    if (detours == NULL || patch_tsc_read(function, detours + i * 64) != 0)
      return "this QEMU reads the time stamp counter with an instruction sequence that o2lab does not recognize";
  }
  return mprotect(detours, PAGE, PROT_READ | PROT_EXEC) == 0 ? NULL
                                                             : "cannot make the trampoline page executable";
}
#else
const char* replace_guest_tsc(int64_t khz, int64_t (*now_ns)(void)) {
  (void)khz;
  (void)now_ns;
  return "only x86-64 hosts are supported";
}
#endif
