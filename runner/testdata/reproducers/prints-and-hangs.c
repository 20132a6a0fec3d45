// SPDX-License-Identifier: GPL-2.0-or-later
// Prints to both streams without flushing, and never ends.
// Timeout: 5s
#include <stdio.h>
#include <unistd.h>

int main(void) {
  printf("first %d\n", access("/mnt/lost+found", F_OK));
  fprintf(stderr, "second\n");
  printf("third");
  pause();
}
