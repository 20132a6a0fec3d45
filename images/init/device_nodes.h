// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <sys/types.h>

/* A line of modules.devname (depmod(8)), e.g. "loop loop-control c10:237". */
struct device_node {
  char path[64]; /* below /dev */
  mode_t type;   /* S_IFCHR or S_IFBLK */
  unsigned int major;
  unsigned int minor;
};

/* Returns 0, or -1 for a comment or a malformed line. */
int parse_device_node(const char* line, struct device_node* node);

/* Makes the device nodes whose modules are loaded when somebody opens them, as udev does elsewhere:
 * losetup needs /dev/loop-control. */
void make_device_nodes(void);

/* Loads the loop driver if it is a module, so that /dev/loop0 to /dev/loop7 exist: programs such as the
 * reproducers of syzkaller open them by name. Call it after make_device_nodes(). */
void make_loop_devices(void);
