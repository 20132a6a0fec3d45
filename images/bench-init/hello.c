// SPDX-License-Identifier: GPL-2.0-or-later
/* The only program in the initrd that `o2lab bench` boots in plain QEMU as its baseline. It prints a line
 * to show that user space has been reached, and then waits to be killed. */
#include <unistd.h>

int main(void) {
  static const char line[] = "o2lab: bare init\n";
  if (write(STDOUT_FILENO, line, sizeof(line) - 1) < 0) {
    return 1;
  }
  for (;;) {
    pause();
  }
}
