// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of `o2work calls` that act on the whole volume or on the directory of a program. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "calls.h"

enum { BEGIN_CREATE = 1, BEGIN_SUBDIR = 2, BEGIN_ENTRIES = 4, BEGIN_FORGET = 8, BEGIN_COMMITS = 16 };

static pthread_t disturber;
static atomic_int disturbing;
static int counted_type;
static unsigned counted_id;
static double counted_inodes;

/* Requests the cluster locks of the program's files all the time, without changing what the model sees. */
static void* disturb(void* unused) {
  static char data[16384];
  for (unsigned round = 0; atomic_load(&disturbing); round++) {
    struct statfs volume;
    struct stat status;
    const int fd = open(call_file_names[round % CALL_FILE_COUNT], O_RDONLY);
    if (fd < 0) {
      usleep(2000);
      continue;
    }
    for (unsigned i = 0; i < 8 && fstat(fd, &status) == 0; i++) {
      if (pread(fd, data, sizeof(data), status.st_size * i / 8) < 0) {
        break;
      }
      usleep(1000);
    }
    flistxattr(fd, data, sizeof(data));
    fstatfs(fd, &volume);
    close(fd);
  }
  return unused;
}

static void stop_disturber(void) {
  if (atomic_exchange(&disturbing, 0)) {
    pthread_join(disturber, NULL);
  }
}

static int64_t start_disturber(const struct call* call) {
  (void)call;
  stop_disturber();
  atomic_store(&disturbing, 1);
  errno = pthread_create(&disturber, NULL, disturb, NULL);
  atomic_store(&disturbing, errno == 0);
  return errno == 0 ? 0 : -1;
}

static int64_t end_disturber(const struct call* call) {
  (void)call;
  stop_disturber();
  return 0;
}

static int leave_volume(void) {
  stop_disturber();
  return leave_all_directories();
}

static int remove_path(const char* path, const struct stat* status, int type, struct FTW* position) {
  (void)status;
  (void)type;
  if (position->level == 0 && strcmp(path, call_mount_point) == 0) {
    return 0;
  }
  if (remove(path) == 0) {
    return 0;
  }
  const int fd = errno == EPERM ? open(path, O_RDONLY) : -1;
  return fd < 0 || close_and_return(fd, set_inode_flag(fd, FS_IMMUTABLE_FL, 0)) != 0 ? -1 : remove(path);
}

static int remove_tree(const char* path) {
  return nftw(path, remove_path, 16, FTW_DEPTH | FTW_PHYS);
}

/* Enters the selected directory of program number `offset`. Reports the UID and the GID that new files get.
 * `byte` is the number of the node. */
static int64_t begin_program(const struct call* call) {
  add_value(geteuid());
  add_value(getegid());
  if ((call->argument & BEGIN_FORGET) != 0) {
    forget_handles();
  }
  snprintf(call_program_dir, sizeof(call_program_dir), "%s/p%lld", call_mount_point, (long long)call->offset);
  if (open_selected_directory((call->argument & BEGIN_CREATE) != 0) < 0 ||
      ((call->argument & BEGIN_COMMITS) != 0 && open_commit_file(call->byte) < 0) ||
      ((call->argument & BEGIN_SUBDIR) != 0 && mkdir("s", 0755) != 0)) {
    return -1;
  }
  if ((call->argument & BEGIN_ENTRIES) == 0) {
    return 0;
  }
  return mkdir("e", 0755) != 0 ? -1 : mknod("anchor", S_IFREG | 0644, 0);
}

/* Closes all files. With `argument` 1 or 2, reports the percentage of free space. With 2, then removes the
 * program's directory. */
static int64_t end_program(const struct call* call) {
  struct statfs volume;
  if (leave_volume() != 0 || (call->argument != 0 && statfs(call_mount_point, &volume) != 0)) {
    return -1;
  }
  if (call->argument != 0) {
    add_value(volume.f_blocks == 0 ? 0 : (int64_t)(100 * volume.f_bfree / volume.f_blocks));
  }
  return call->argument == 2 ? remove_tree(call_program_dir) : 0;
}

/* The text is "TYPE DEVICE OPTIONS". mount(2) is called directly, because a mount helper would start a
 * heartbeat on the volume. It takes noatime only as a flag, so `argument` stands for that option. */
static int64_t mount_volume(const struct call* call) {
  char type[16], device[64], options[512] = "";
  if (sscanf(call->text, "%15s %63s %511s", type, device, options) < 2) {
    errno = EINVAL;
    return -1;
  }
  return syscall(SYS_mount, device, call_mount_point, type, call->argument != 0 ? MS_NOATIME : 0, options);
}

static int64_t unmount_volume(const struct call* call) {
  (void)call;
  return leave_volume() != 0 ? -1 : syscall(SYS_umount2, call_mount_point, 0);
}

static int64_t sync_volume(const struct call* call) {
  (void)call;
  const int fd = open(".", O_RDONLY);
  return fd < 0 ? -1 : close_and_return(fd, syncfs(fd));
}

static int64_t write_text(const char* path, const char* text) {
  const int fd = open(path, O_WRONLY);
  return fd < 0 ? -1 : close_and_return(fd, write(fd, text, strlen(text)));
}

static int64_t drop_caches(const struct call* call) {
  return sync_volume(call) < 0 ? -1 : write_text("/proc/sys/vm/drop_caches", "3");
}

/* Prints the text on the console. Once the runner has read it, it has all earlier kernel messages too. */
static int64_t print_mark(const struct call* call) {
  char line[200];
  snprintf(line, sizeof(line), "<4>%s\n", call->text);
  return write_text("/dev/kmsg", line);
}

/* Allocates all free space and then frees `length` bytes: in one piece, or in pieces of `argument` bytes
 * with gaps between them. */
static int64_t fill_volume(const struct call* call) {
  const int fd = open("filler", O_RDWR | O_CREAT, 0644);
  struct stat status = {0};
  if (fd < 0) {
    return -1;
  }
  for (off_t step = 16 << 20; step >= 4096; step /= 4) {
    while (fstat(fd, &status) == 0 && fallocate(fd, 0, status.st_size, step) == 0) {
    }
  }
  if (call->argument == 0) {
    return close_and_return(fd,
                            ftruncate(fd, status.st_size > call->length ? status.st_size - call->length : 0));
  }
  int result = 0;
  for (int64_t freed = 0; freed < call->length && result == 0; freed += call->argument) {
    result = fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 2 * freed, call->argument);
  }
  return close_and_return(fd, result);
}

static int count_inode(const char* path, const struct stat* status, int type, struct FTW* position) {
  (void)path;
  (void)position;
  if (type != FTW_NS && (counted_type == GRPQUOTA ? status->st_gid : status->st_uid) == counted_id) {
    counted_inodes += S_ISDIR(status->st_mode) ? 1 : 1.0 / (double)status->st_nlink;
  }
  return 0;
}

/* Reports the inodes and bytes that the quota of user `offset` counts, and the inodes that the user owns.
 * With `argument`, `offset` is a group. The text is the device. */
static int64_t report_quota(const struct call* call) {
  struct if_dqblk quota;
  counted_type = call->argument != 0 ? GRPQUOTA : USRQUOTA;
  counted_id = (unsigned)call->offset;
  counted_inodes = 0;
  if (syscall(SYS_quotactl, QCMD((unsigned)Q_GETQUOTA, (unsigned)counted_type), call->text, counted_id,
              &quota) != 0 ||
      nftw(call_mount_point, count_inode, 16, FTW_PHYS) != 0) {
    return -1;
  }
  add_value((int64_t)quota.dqb_curinodes);
  add_value((int64_t)quota.dqb_curspace);
  add_value((int64_t)(counted_inodes + 0.5));
  return 0;
}

static int64_t empty_volume(const struct call* call) {
  (void)call;
  return remove_tree(call_mount_point);
}

const struct call_row volume_calls[] = {{"begin", begin_program},
                                        {"end", end_program},
                                        {"mount", mount_volume},
                                        {"umount", unmount_volume},
                                        {"syncfs", sync_volume},
                                        {"commit", commit_journal},
                                        {"count-waiters", count_waiters},
                                        {"drop-caches", drop_caches},
                                        {"mark", print_mark},
                                        {"fill", fill_volume},
                                        {"quota", report_quota},
                                        {"empty-volume", empty_volume},
                                        {"disturb", start_disturber},
                                        {"stop-disturbing", end_disturber},
                                        {NULL, NULL}};
