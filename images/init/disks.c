// SPDX-License-Identifier: GPL-2.0-or-later
#include "disks.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "log.h"

static int is_valid_serial(const char* text) {
  static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
  static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789_-";
  return text[0] != '\0' && strchr(letters, text[0]) != NULL && text[strspn(text, allowed)] == '\0';
}

int parse_disk_serial(const unsigned char* page, size_t size, char* out, size_t capacity) {
  if (size < 4 || page[1] != 0x80) {
    return -1;
  }
  size_t length = (size_t)page[2] << 8 | page[3];
  const char* text = (const char*)page + 4;
  if (length > size - 4) {
    return -1;
  }
  while (length > 0 && (text[length - 1] == ' ' || text[length - 1] == '\0')) {
    length--;
  }
  while (length > 0 && *text == ' ') {
    text++;
    length--;
  }
  if (length >= capacity) {
    return -1;
  }
  memcpy(out, text, length);
  out[length] = '\0';
  return strlen(out) == length && is_valid_serial(out) ? 0 : -1;
}

static int link_disk_by_serial(const char* disk, const char* serial) {
  char path[64];
  char target[64] = "";
  struct stat existing;
  snprintf(path, sizeof(path), "/dev/%s", serial);
  if (lstat(path, &existing) == 0) {
    if (!S_ISLNK(existing.st_mode)) {
      return 0;
    }
    ssize_t length = readlink(path, target, sizeof(target) - 1);
    if (length > 0 && strcmp(target, disk) == 0) {
      return 1;
    }
    unlink(path);
  }
  if (symlink(disk, path) != 0) {
    log_message("cannot link %s to %s: %s", path, disk, strerror(errno));
    return 0;
  }
  return 1;
}

static int read_serial(const char* disk, char* serial, size_t capacity) {
  char path[64];
  unsigned char page[256];
  snprintf(path, sizeof(path), "/sys/block/%.15s/device/vpd_pg80", disk);
  ssize_t size = read_file(path, page, sizeof(page));
  return size > 0 ? parse_disk_serial(page, (size_t)size, serial, capacity) : -1;
}

#define MAX_DISKS 32

struct disk {
  char block[16];  /* kernel name, e.g. sda */
  char serial[48]; /* serial number, e.g. shared0 */
};

/* Fills `disks` with the SCSI disks whose serial number parse_disk_serial() accepts. Returns the number of
 * disks found. */
static size_t find_disks(struct disk disks[MAX_DISKS]) {
  size_t count = 0;
  DIR* blocks = opendir("/sys/block");
  struct dirent* entry;
  while (blocks != NULL && count < MAX_DISKS && (entry = readdir(blocks)) != NULL) {
    struct disk* disk = &disks[count];
    if (strncmp(entry->d_name, "sd", 2) == 0 && strlen(entry->d_name) < sizeof(disk->block) &&
        read_serial(entry->d_name, disk->serial, sizeof(disk->serial)) == 0) {
      snprintf(disk->block, sizeof(disk->block), "%.15s", entry->d_name);
      count++;
    }
  }
  if (blocks != NULL) {
    closedir(blocks);
  }
  return count;
}

int link_disks_by_serial(void) {
  struct disk disks[MAX_DISKS];
  size_t count = find_disks(disks);
  int linked = 0;
  for (size_t i = 0; i < count; i++) {
    linked += link_disk_by_serial(disks[i].block, disks[i].serial);
  }
  return linked;
}

static int compare_block_names(const void* a, const void* b) {
  return strcmp(((const struct disk*)a)->block, ((const struct disk*)b)->block);
}

static int compare_serials(const void* a, const void* b) {
  return strverscmp(((const struct disk*)a)->serial, ((const struct disk*)b)->serial);
}

void sort_shared_disks(void) {
  struct disk disks[MAX_DISKS];
  char devices[MAX_DISKS][32]; /* SCSI addresses, e.g. 0:0:0:0 */
  size_t found = find_disks(disks);
  size_t count = 0;
  int in_order = 1;
  for (size_t i = 0; i < found; i++) {
    if (strncmp(disks[i].serial, "shared", 6) == 0) {
      disks[count++] = disks[i];
    }
  }
  qsort(disks, count, sizeof(disks[0]), compare_block_names);
  for (size_t i = 1; i < count; i++) {
    in_order = in_order && compare_serials(&disks[i - 1], &disks[i]) < 0;
  }
  if (in_order) {
    return;
  }
  log_message("the shared disks were probed out of order (%s is %s); rebinding them in order", disks[0].block,
              disks[0].serial);
  qsort(disks, count, sizeof(disks[0]), compare_serials);
  for (size_t i = 0; i < count; i++) {
    char path[64];
    char target[256] = "";
    snprintf(path, sizeof(path), "/sys/block/%.15s/device", disks[i].block);
    ssize_t length = readlink(path, target, sizeof(target) - 1);
    snprintf(devices[i], sizeof(devices[i]), "%.31s", length > 0 ? strrchr(target, '/') + 1 : "");
    write_kernel_attribute("/sys/bus/scsi/drivers/sd/unbind", devices[i]);
  }
  for (size_t i = 0; i < count; i++) {
    if (write_kernel_attribute("/sys/bus/scsi/drivers/sd/bind", devices[i]) != 0) {
      log_message("cannot rebind disk %s: %s", disks[i].serial, strerror(errno));
    }
  }
}

/* Calls `visit` for each entry of a directory. Stops at the first nonzero result and returns it. */
static int for_each_directory_entry(const char* path, int (*visit)(const char* name)) {
  DIR* dir = opendir(path);
  int result = 0;
  struct dirent* entry;
  while (dir != NULL && result == 0 && (entry = readdir(dir)) != NULL) {
    if (entry->d_name[0] != '.') {
      result = visit(entry->d_name);
    }
  }
  if (dir != NULL) {
    closedir(dir);
  }
  return result;
}

static int scan_scsi_host(const char* host) {
  char path[64];
  snprintf(path, sizeof(path), "/sys/class/scsi_host/%.16s/scan", host);
  if (write_kernel_attribute(path, "0 0 -") != 0) {
    log_message("cannot scan %s: %s", host, strerror(errno));
  }
  return 0;
}

void scan_scsi_hosts(void) {
  for_each_directory_entry("/sys/class/scsi_host", scan_scsi_host);
}

void scan_disks(void) {
  char mode[16];
  if (read_text("/sys/module/scsi_mod/parameters/scan", mode, sizeof(mode)) > 0 &&
      strcmp(mode, "manual") == 0) {
    scan_scsi_hosts();
  }
}

static int lacks_block_device(const char* device) {
  char path[80];
  char type[8];
  snprintf(path, sizeof(path), "/sys/bus/scsi/devices/%.20s/type", device);
  if (read_text(path, type, sizeof(type)) <= 0 || strcmp(type, "0") != 0) {
    return 0; /* not a disk: a SCSI host, a target or another device type */
  }
  snprintf(path, sizeof(path), "/sys/bus/scsi/devices/%.20s/block", device);
  return access(path, F_OK) != 0;
}

int has_disk_without_block_device(void) {
  return for_each_directory_entry("/sys/bus/scsi/devices", lacks_block_device);
}
