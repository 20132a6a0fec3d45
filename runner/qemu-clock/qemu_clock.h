// SPDX-License-Identifier: GPL-2.0-or-later
// The functions of qemu_clock.c that the other files of the library use.
#pragma once

#include <stdint.h>

#pragma GCC visibility push(hidden)

/// Ends QEMU, and leaves the message for the runner.
_Noreturn void die(const char* what, const char* reason);
int64_t host_now_ns(void);
/// Returns lab time minus host time. Under KVM, it is constant while a node is busy.
int64_t skipped_ns(void);
/// The node is busy while the count is not zero.
void adjust_running_vcpu_count(int change);
/// Sets the lab time of the guest's next timer interrupt; 0 for none.
void set_guest_deadline(int64_t until);
/// Sleeps until the lab time `until`, or until `event` is readable.
void sleep_for_guest(int event, int64_t until);

#pragma GCC visibility pop
