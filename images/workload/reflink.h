// SPDX-License-Identifier: GPL-2.0-or-later
/* Wraps the reflink ioctl of OCFS2. */
#pragma once

/* Creates `new_path` as a copy-on-write copy of `old_path` with OCFS2_IOC_REFLINK, preserving the owner
 * and the attributes. Returns 0 or the errno. */
int reflink_file(const char* old_path, const char* new_path);
