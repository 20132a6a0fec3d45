// SPDX-License-Identifier: GPL-2.0-or-later
// fiemap FILE: prints the offsets of the extents of FILE. The kernel writes all extents but the first into a
// shared mapping of FILE, and takes a page fault for the second one.
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

int main(int argc, char* argv[]) {
  if (argc != 2) return 2;
  const size_t page = (size_t)sysconf(_SC_PAGESIZE);
  int fd = open(argv[1], O_RDWR);
  char* memory = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (fd < 0 || memory == MAP_FAILED ||
      mmap(memory + page, page, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0) == MAP_FAILED) {
    perror(argv[1]);
    return 1;
  }
  struct fiemap* map = (struct fiemap*)(memory + page - sizeof(struct fiemap_extent) - sizeof(*map));
  map->fm_length = FIEMAP_MAX_OFFSET;
  map->fm_extent_count = 8;
  if (ioctl(fd, FS_IOC_FIEMAP, map) < 0) {
    perror("fiemap");
    return 1;
  }
  printf("%u extents:", map->fm_mapped_extents);
  for (unsigned i = 0; i < map->fm_mapped_extents; i++) printf(" %llu", map->fm_extents[i].fe_logical);
  printf("\n");
  return 0;
}
