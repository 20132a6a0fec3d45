// SPDX-License-Identifier: GPL-2.0-or-later
/* Powers off, reboots or halts the node. */
#pragma once

/* Syncs and then calls reboot(2) with RB_POWER_OFF, RB_AUTOBOOT or RB_HALT_SYSTEM. The sync may take at
 * most five seconds, because a hung shared disk must not block the shutdown. Does not return in PID 1. */
void shut_down(unsigned reboot_command);

/* Runs the poweroff, reboot or halt command if argv[0] has one of these names, and returns its exit
 * status. Returns -1 for any other name. The option -f calls reboot(2) directly instead of signalling PID
 * 1. With -f, the option -n skips the sync. */
int run_power_command(int argc, char* argv[]);
