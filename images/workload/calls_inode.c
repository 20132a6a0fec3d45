// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of `o2work calls` that open, lock or inspect a file, or change its attributes. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "calls.h"

#define XATTR_NAME_BYTES 160
#define XATTR_VALUE_BYTES 65536
#define ACCESS_ACL "system.posix_acl_access"
/* The user and the group whose permissions the call "access" tests. */
#define TEST_ID 1000

/* The xattr form of an ACL with one named user (include/uapi/linux/posix_acl_xattr.h). */
struct acl_value {
  uint32_t version;
  struct {
    uint16_t tag, permissions;
    uint32_t id;
  } entries[5];
};

static union handle {
  struct file_handle header;
  char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
} saved_handles[CALL_FILE_COUNT];

void close_call_file(int file) {
  if (call_files[file].map != NULL) {
    munmap(call_files[file].map, CALL_MAP_BYTES);
  }
  if (call_files[file].fd >= 0) {
    close(call_files[file].fd);
  }
  call_files[file] = (struct open_file){.fd = -1};
}

static int64_t open_file(const struct call* call) {
  close_call_file(call->file);
  return call_files[call->file].fd = open(call_file_names[call->file], O_RDWR | O_CREAT, 0644);
}

/* With `argument`, first writes the dirty pages, which a later commit could not find. */
static int64_t close_file(const struct call* call) {
  const int fd = call_files[call->file].fd;
  const int result = call->argument != 0 && fd >= 0 ? write_back_pages(fd) : 0;
  close_call_file(call->file);
  return result;
}

static int64_t open_truncate(const struct call* call) {
  const int fd = open(call_file_names[call->file], O_WRONLY | O_TRUNC);
  return fd < 0 ? -1 : close(fd);
}

static int64_t test_access(const struct call* call) {
  setfsgid(TEST_ID);
  setfsuid(TEST_ID);
  const int fd = open(call_file_names[call->file], call->argument != 0 ? O_WRONLY : O_RDONLY);
  const int error = errno;
  setfsuid(geteuid());
  setfsgid(getegid());
  errno = error;
  return fd < 0 ? -1 : close(fd);
}

static int64_t change_mode(const struct call* call) {
  return fchmod(call_files[call->file].fd, (mode_t)call->argument);
}

static int64_t change_owner(const struct call* call) {
  return fchown(call_files[call->file].fd, (uid_t)call->offset, (gid_t)call->argument);
}

static int64_t set_mtime(const struct call* call) {
  const struct timespec times[2] = {{0, UTIME_OMIT}, {call->argument, 0}};
  return futimens(call_files[call->file].fd, times);
}

static struct acl_value acl_with_permissions(int64_t permissions) {
  return (struct acl_value){
      2, {{1, 6, ~0U}, {2, (uint16_t)permissions, TEST_ID}, {4, 4, ~0U}, {16, 6, ~0U}, {32, 0, ~0U}}};
}

static int64_t set_acl(const struct call* call) {
  const int fd = call_files[call->file].fd;
  const struct acl_value acl = acl_with_permissions(call->argument);
  return call->argument != 0 ? fsetxattr(fd, ACCESS_ACL, &acl, sizeof(acl), 0) : fremovexattr(fd, ACCESS_ACL);
}

static int64_t set_default_acl(const struct call* call) {
  const char* const name = "system.posix_acl_default";
  const struct acl_value acl = acl_with_permissions(call->argument);
  return call->argument != 0 ? setxattr(".", name, &acl, sizeof(acl), 0) : removexattr(".", name);
}

/* Names have different lengths, so that entries do not line up in a block. */
static const char* xattr_name(int64_t index, char name[XATTR_NAME_BYTES]) {
  const int start = sprintf(name, "user.%lld", (long long)index);
  const int padding = index % 7 == 3 ? 100 : (int)(index % 5) * 3;
  memset(name + start, '_', (size_t)padding);
  name[start + padding] = '\0';
  return name;
}

/* A value changes every 256 bytes, so that a misplaced block is detected. */
static void fill_xattr_value(unsigned char* value, int64_t length, int64_t first) {
  for (int64_t at = 0; at < length; at += 256) {
    memset(value + at, (int)((first + at / 256) & 0xff), (size_t)(length - at < 256 ? length - at : 256));
  }
}

static int64_t set_xattr(const struct call* call) {
  char name[XATTR_NAME_BYTES];
  fill_xattr_value(call_buffer, call->length, call->byte);
  return fsetxattr(call_files[call->file].fd, xattr_name(call->offset, name), call_buffer,
                   (size_t)call->length, 0);
}

static int64_t remove_xattr(const struct call* call) {
  char name[XATTR_NAME_BYTES];
  return fremovexattr(call_files[call->file].fd, xattr_name(call->offset, name));
}

int set_inode_flag(int fd, int flag, int on) {
  int flags = 0;
  if (ioctl(fd, FS_IOC_GETFLAGS, &flags) != 0) {
    return -1;
  }
  flags = on ? flags | flag : flags & ~flag;
  return ioctl(fd, FS_IOC_SETFLAGS, &flags);
}

static int64_t set_immutable(const struct call* call) {
  const int fd = open(call_file_names[call->file], O_RDONLY);
  return fd < 0 ? -1 : close_and_return(fd, set_inode_flag(fd, FS_IMMUTABLE_FL, call->argument != 0));
}

static int64_t set_journal_data(const struct call* call) {
  return set_inode_flag(call_files[call->file].fd, FS_JOURNAL_DATA_FL, call->argument != 0);
}

static int64_t try_flock(const struct call* call) {
  const int type = call->argument == 0 ? LOCK_UN : call->argument == 1 ? LOCK_SH : LOCK_EX;
  return flock(call_files[call->file].fd, type | (is_waiting_call() ? 0 : LOCK_NB));
}

static int64_t try_fcntl_lock(const struct call* call) {
  struct flock lock = {.l_type = call->argument == 0 ? F_UNLCK : call->argument == 1 ? F_RDLCK : F_WRLCK};
  return fcntl(call_files[call->file].fd, is_waiting_call() ? F_OFD_SETLKW : F_OFD_SETLK, &lock);
}

/* Writes the dirty pages of a file and drops its pages, so that the next read comes from the disk. */
static int64_t evict(const struct call* call) {
  if (call_files[call->file].map != NULL) {
    madvise(call_files[call->file].map, CALL_MAP_BYTES, MADV_DONTNEED);
  }
  const int fd = open(call_file_names[call->file], O_RDONLY);
  if (fd < 0) {
    return -1;
  }
  const int result = write_back_pages(fd);
  posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  return close_and_return(fd, result);
}

static int64_t report_stat(int fd) {
  struct stat status;
  if (fstat(fd, &status) != 0) {
    return -1;
  }
  add_stat_values(&status);
  return 0;
}

static int64_t stat_file(const struct call* call) {
  struct stat status;
  if (call->argument != 0) {
    return report_stat(call_files[call->file].fd);
  }
  if (stat(call_file_names[call->file], &status) != 0) {
    return -1;
  }
  add_stat_values(&status);
  return 0;
}

/* Reports the permissions of the ACL's named user (-1 without an ACL), the number of xattrs, and the index,
 * length and first byte of each. A damaged name or value has the index or byte -1. */
static int report_xattrs(int fd) {
  static char names[65536];
  const size_t acl_position = add_value(-1);
  const size_t count_position = add_value(0);
  const ssize_t size = flistxattr(fd, names, sizeof(names));
  int64_t count = 0;
  for (const char* name = names; size > 0 && name < names + size; name += strlen(name) + 1) {
    if (strncmp(name, "security.", 9) == 0) {
      continue;
    }
    const ssize_t length = fgetxattr(fd, name, call_buffer, XATTR_VALUE_BYTES);
    if (strcmp(name, ACCESS_ACL) == 0) {
      const struct acl_value* acl = (const struct acl_value*)call_buffer;
      set_value(acl_position, length == sizeof(*acl) ? acl->entries[1].permissions : -2);
    } else if (value_count() < CALL_MAX_VALUES) {
      char expected_name[XATTR_NAME_BYTES];
      const int64_t index = strncmp(name, "user.", 5) == 0 ? atoll(name + 5) : 0;
      unsigned char* expected = call_buffer + XATTR_VALUE_BYTES;
      fill_xattr_value(expected, length, call_buffer[0]);
      add_value(index >= 0 && strcmp(name, xattr_name(index, expected_name)) == 0 ? index : -1);
      add_value(length);
      add_value(length <= 0 ? 0 : memcmp(call_buffer, expected, (size_t)length) == 0 ? call_buffer[0] : -1);
      set_value(count_position, ++count);
    }
  }
  return size < 0 && errno != EOPNOTSUPP ? -1 : 0;
}

/* Reports the stat values, the immutable flag, the xattrs and the first `limit` bytes of data. */
static int64_t report_file(int fd, int64_t limit) {
  enum { CHUNK = 256 << 10 };
  int flags = 0;
  if (report_stat(fd) != 0) {
    return -1;
  }
  add_value(ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_IMMUTABLE_FL) != 0);
  if (report_xattrs(fd) != 0) {
    return -1;
  }
  begin_runs();
  for (int64_t at = 0; at < limit;) {
    const ssize_t count = pread(fd, call_buffer, (size_t)(limit - at < CHUNK ? limit - at : CHUNK), at);
    if (count <= 0) {
      return count;
    }
    add_runs(call_buffer, count);
    at += count;
  }
  return 0;
}

static int64_t check_file(const struct call* call) {
  if (call->argument != 0) {
    return report_file(descriptor_with_flags(call->file, 0), call->offset);
  }
  const int fd = open(call_file_names[call->file], O_RDONLY);
  return fd < 0 ? -1 : close_and_return(fd, report_file(fd, call->offset));
}

static int64_t save_handle(const struct call* call) {
  union handle handle = {.header = {.handle_bytes = MAX_HANDLE_SZ}};
  int mount_id;
  if (name_to_handle_at(AT_FDCWD, call_file_names[call->file], &handle.header, &mount_id, 0) != 0) {
    return -1;
  }
  saved_handles[call->file] = handle;
  return 0;
}

/* The kernel refuses an empty handle without asking the file system. */
void forget_handles(void) {
  memset(saved_handles, 0, sizeof(saved_handles));
}

static int64_t open_handle(const struct call* call) {
  const int fd = open_by_handle_at(AT_FDCWD, &saved_handles[call->file].header, O_RDONLY);
  return fd < 0 ? -1 : close_and_return(fd, report_stat(fd));
}

const struct call_row inode_calls[] = {{"open", open_file},
                                       {"close", close_file},
                                       {"open-truncate", open_truncate},
                                       {"access", test_access},
                                       {"chmod", change_mode},
                                       {"chown", change_owner},
                                       {"set-mtime", set_mtime},
                                       {"acl", set_acl},
                                       {"default-acl", set_default_acl},
                                       {"set-xattr", set_xattr},
                                       {"remove-xattr", remove_xattr},
                                       {"immutable", set_immutable},
                                       {"journal-data", set_journal_data},
                                       {"flock", try_flock},
                                       {"fcntl-lock", try_fcntl_lock},
                                       {"evict", evict},
                                       {"stat", stat_file},
                                       {"check", check_file},
                                       {"save-handle", save_handle},
                                       {"open-handle", open_handle},
                                       {NULL, NULL}};
