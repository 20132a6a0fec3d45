// SPDX-License-Identifier: GPL-2.0-or-later
// Ignores that it cannot inject a fault, as the parent of a repeating reproducer does.
#include <fcntl.h>
#include <unistd.h>

int main(void) {
  open("/proc/thread-self/fail-nth", O_RDWR);
  return access("/mnt/lost+found", F_OK);
}
