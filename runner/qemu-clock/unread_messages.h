// SPDX-License-Identifier: GPL-2.0-or-later
// Tracks whether nbdkit, the switch and the console readers have read what QEMU has sent to them. A loaded
// host may not schedule a receiver for 50 ms, which a fast-forward would turn into a delay of 3 s.
#pragma once

#pragma GCC visibility push(hidden)

/// Call it before each message, which would otherwise look as old as the previous one.
void forget_read_messages(int socket);
void record_sent_message(int socket);

/// A receiver that stays blocked, such as the server of a hanging disk, is ignored after a short time.
int has_unread_message(void);

#pragma GCC visibility pop
