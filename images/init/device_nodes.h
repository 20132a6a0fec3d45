// SPDX-License-Identifier: GPL-2.0-or-later
/* Creates the static device nodes that udev would create, so that modules are loaded on demand. */
#pragma once

#include <sys/types.h>

/* A line of modules.devname (depmod(8)), e.g. "loop loop-control c10:237". */
struct device_node {
  char path[64]; /* relative to /dev */
  mode_t type;   /* S_IFCHR or S_IFBLK */
  unsigned int major;
  unsigned int minor;
};

/* Parses one line of modules.devname. Returns 0, or -1 for a comment or a malformed line. */
int parse_device_node(const char* line, struct device_node* node);

/* Creates the device nodes listed in modules.devname. Opening such a node loads its module. For example,
 * losetup needs /dev/loop-control. */
void make_device_nodes(void);

/* Loads the loop driver if it is a module, so that /dev/loop0 to /dev/loop7 exist: programs such as the
 * reproducers of syzkaller open them by name. Call it after make_device_nodes(). */
void make_loop_devices(void);
