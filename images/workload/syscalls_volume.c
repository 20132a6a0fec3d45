// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of `o2work syscalls` for mounts, quotas, text files of the kernel, and the process itself. */
#include <errno.h>
#include <fcntl.h>
#include <linux/quota.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "syscalls.h"

/* Also undoes what earlier calls have done to the process. */
static long enter_directory(const struct arguments* in) {
  close_kept_descriptors();
  umask(022);
  setrlimit(RLIMIT_FSIZE, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY});
  return chdir(text_argument(in, 0));
}

static long limit_file_size(const struct arguments* in) {
  return setrlimit(RLIMIT_FSIZE, &(struct rlimit){(rlim_t)number_argument(in, 0), RLIM_INFINITY});
}

static long unmount(const struct arguments* in) {
  close_kept_descriptors();
  return chdir("/") != 0 ? -1 : syscall(SYS_umount2, text_argument(in, 0), 0);
}

static long report_statfs(const struct arguments* in) {
  struct statfs s;
  if (statfs(text_argument(in, 0), &s) != 0) {
    return -1;
  }
  report(" magic=%#lx block=%ld blocks=%lu free=%lu name_max=%ld fsid=%x:%x", s.f_type, s.f_bsize, s.f_blocks, s.f_bfree,
         s.f_namelen, s.f_fsid.__val[0], s.f_fsid.__val[1]);
  report(" inodes=%lu", s.f_files - s.f_ffree);
  return 0;
}

/* Reports the words of the lines that contain `part`. A comma separates words too. */
static void report_lines(FILE* file, const char* part) {
  for (char line[1024]; fgets(line, sizeof(line), file) != NULL;) {
    for (char* word = strstr(line, part) == NULL ? NULL : strtok(line, " ,\t\n"); word != NULL; word = strtok(NULL, " ,\t\n")) {
      report(" %s", word);
    }
  }
}

static long get_text(const struct arguments* in) {
  FILE* file = fopen(text_argument(in, 0), "r");
  if (file == NULL) {
    return -1;
  }
  report_lines(file, in->count > 1 ? text_argument(in, 1) : "");
  const int error = ferror(file) ? errno : 0;
  fclose(file);
  errno = error;
  return -error;
}

static long put_text(const struct arguments* in) {
  const char* text = text_argument(in, 1);
  return write(file_argument(in, 0, O_WRONLY), text, strlen(text));
}

/* A command that fails has the result ECANCELED. */
static long run_shell(const struct arguments* in) {
  char* const command = (char*)syscall_buffer;
  strcpy(command, "exec </dev/null 2>&1;");
  for (int i = 0; i < in->count; i++) {
    strcat(strcat(command, " "), in->words[i]);
  }
  FILE* output = popen(command, "r");
  if (output == NULL) {
    return -1;
  }
  report_lines(output, "");
  const int status = pclose(output);
  errno = ECANCELED;
  return status == 0 ? 0 : -1;
}

/* The first two arguments of each quota call are the device and the type. */
static long call_quotactl(const struct arguments* in, unsigned command, long id, void* data) {
  return syscall(SYS_quotactl, QCMD(command, (unsigned)number_argument(in, 1)), text_argument(in, 0), id, data);
}

static long report_quota(const struct arguments* in, unsigned command) {
  struct if_nextdqblk q = {.dqb_id = (uint32_t)number_argument(in, 2)};
  if (call_quotactl(in, command, q.dqb_id, &q) != 0) {
    return -1;
  }
  report(" id=%u bytes=%llu inodes=%llu soft_kib=%llu hard_kib=%llu hard_inodes=%llu grace_ends=%llu", q.dqb_id,
         q.dqb_curspace, q.dqb_curinodes, q.dqb_bsoftlimit, q.dqb_bhardlimit, q.dqb_ihardlimit, q.dqb_btime);
  return 0;
}

static long get_quota(const struct arguments* in) {
  return report_quota(in, Q_GETQUOTA);
}

static long get_next_quota(const struct arguments* in) {
  return report_quota(in, Q_GETNEXTQUOTA);
}

/* A negative number of inodes leaves their limit alone, which GFS2 does not have. */
static long set_quota(const struct arguments* in) {
  struct if_dqblk q = {.dqb_bhardlimit = (uint64_t)number_argument(in, 3),
                       .dqb_ihardlimit = (uint64_t)number_argument(in, 4),
                       .dqb_bsoftlimit = (uint64_t)number_or(in, 5, 0),
                       .dqb_valid = number_argument(in, 4) < 0 ? QIF_BLIMITS : QIF_LIMITS};
  return call_quotactl(in, Q_SETQUOTA, number_argument(in, 2), &q);
}

/* Reports the grace time for space, after setting it if there is a third argument. */
static long quota_grace(const struct arguments* in) {
  struct if_dqinfo info = {.dqi_bgrace = (uint64_t)number_or(in, 2, 0), .dqi_valid = IIF_BGRACE};
  if ((in->count > 2 && call_quotactl(in, Q_SETINFO, 0, &info) != 0) || call_quotactl(in, Q_GETINFO, 0, &info) != 0) {
    return -1;
  }
  report(" seconds=%llu", info.dqi_bgrace);
  return 0;
}

static long turn_quota_on(const struct arguments* in) {
  return call_quotactl(in, Q_QUOTAON, QFMT_OCFS2, "/");
}

static long turn_quota_off(const struct arguments* in) {
  return call_quotactl(in, Q_QUOTAOFF, 0, NULL);
}

static long sync_quota(const struct arguments* in) {
  return call_quotactl(in, Q_SYNC, 0, NULL);
}

const struct syscall_row volume_syscalls[] = {{"enter", .run = enter_directory},
                                              {"limit-file-size", .run = limit_file_size},
                                              {"mount", NULL, SYS_mount, "sssns"},
                                              {"umount", .run = unmount},
                                              {"statfs", .run = report_statfs},
                                              {"get", .run = get_text},
                                              {"put", .run = put_text},
                                              {"sh", .run = run_shell},
                                              {"getquota", .run = get_quota},
                                              {"nextquota", .run = get_next_quota},
                                              {"setquota", .run = set_quota},
                                              {"quota-grace", .run = quota_grace},
                                              {"quotaon", .run = turn_quota_on},
                                              {"quotaoff", .run = turn_quota_off},
                                              {"quotasync", .run = sync_quota},
                                              {.name = NULL}};
