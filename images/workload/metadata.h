// SPDX-License-Identifier: GPL-2.0-or-later
/* Prints the metadata of an inode for `o2work sums --facts`, so that the views of different nodes can be
 * compared. */
#pragma once

#include <stdint.h>
#include <sys/stat.h>

/* Prints a text with backslash, tab, newline and other control characters as \xHH. */
void print_escaped(const char* text);

/* Prints the attributes of an inode as this node sees them, each as "<tab><name>=<value>". The content and
 * the atime are left out. */
void print_metadata(const char* path, const struct stat* status);
