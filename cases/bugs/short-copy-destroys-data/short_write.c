// SPDX-License-Identifier: GPL-2.0-or-later
// Writes at most a page to a file, from a buffer of which only the first bytes are readable.
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int main(int argc, char** argv) {
  if (argc != 5) errx(2, "usage: short_write FILE OFFSET LENGTH READABLE_BYTES");
  const long readable = atol(argv[4]);
  const long page = sysconf(_SC_PAGESIZE);

  char* pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (pages == MAP_FAILED || mprotect(pages + page, page, PROT_NONE) != 0) err(1, "cannot map the buffer");
  memset(pages, 0x62, page);

  const int fd = open(argv[1], O_WRONLY);
  if (fd < 0) err(1, "cannot open %s", argv[1]);
  long written = pwrite(fd, pages + page - readable, atol(argv[3]), atol(argv[2]));
  if (written < 0 && errno == EFAULT) written = 0;
  if (written != readable) errx(1, "pwrite returned %ld instead of %ld", written, readable);
  return 0;
}
