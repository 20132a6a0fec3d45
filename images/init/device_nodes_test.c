// SPDX-License-Identifier: GPL-2.0-or-later
#include "device_nodes.h"

#include <string.h>
#include <sys/stat.h>

#include "../check.h"

static void parses_modules_devname_lines(void) {
  struct device_node node;
  CHECK(parse_device_node("loop loop-control c10:237\n", &node) == 0);
  CHECK(strcmp(node.path, "loop-control") == 0 && node.type == S_IFCHR);
  CHECK(node.major == 10 && node.minor == 237);
  CHECK(parse_device_node("tun net/tun c10:200\n", &node) == 0 && strcmp(node.path, "net/tun") == 0);
  CHECK(parse_device_node("floppy fd0 b2:0\n", &node) == 0 && node.type == S_IFBLK);
}

static void rejects_comments_and_malformed_lines(void) {
  struct device_node node;
  CHECK(parse_device_node("# Device nodes to trigger on-demand module loading.\n", &node) == -1);
  CHECK(parse_device_node("\n", &node) == -1);
  CHECK(parse_device_node("loop loop-control\n", &node) == -1);
  CHECK(parse_device_node("loop loop-control p10:237\n", &node) == -1);
  CHECK(parse_device_node("loop ../etc/x c10:237\n", &node) == -1);
}

int main(void) {
  parses_modules_devname_lines();
  rejects_comments_and_malformed_lines();
  return RESULT();
}
