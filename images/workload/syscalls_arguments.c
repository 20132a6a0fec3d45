// SPDX-License-Identifier: GPL-2.0-or-later
/* Converts the words of a line of `o2work syscalls` to texts, numbers and descriptors. */
#include <errno.h>
#include <fcntl.h>
#include <linux/dlmconstants.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common.h"
#include "syscalls.h"

enum { KEPT_COUNT = 8, MAX_ARGUMENTS = 8, TEXT_BYTES = 8192 };

static int kept[KEPT_COUNT] = {-1, -1, -1, -1, -1, -1, -1, -1};
static int opened[MAX_ARGUMENTS];
static int opened_count;
static int open_error;

#define NAMED(constant) \
  { #constant, (long)(constant) }
static const struct {
  const char* name;
  long value;
} constants[] = {
    // clang-format off
    NAMED(O_RDONLY), NAMED(O_WRONLY), NAMED(O_RDWR), NAMED(O_CREAT), NAMED(O_TRUNC), NAMED(O_APPEND),
    NAMED(O_DIRECT), NAMED(O_SYNC), NAMED(O_NONBLOCK), NAMED(O_NOATIME), NAMED(O_TMPFILE),
    NAMED(S_IFREG), NAMED(S_IFIFO), NAMED(S_IFCHR), NAMED(S_IFSOCK), NAMED(UTIME_NOW),
    NAMED(SEEK_SET), NAMED(SEEK_CUR), NAMED(SEEK_END), NAMED(SEEK_DATA), NAMED(SEEK_HOLE),
    NAMED(LOCK_SH), NAMED(LOCK_EX), NAMED(LOCK_NB), NAMED(LOCK_UN),
    NAMED(RENAME_NOREPLACE), NAMED(RENAME_EXCHANGE), NAMED(XATTR_CREATE), NAMED(XATTR_REPLACE),
    {"KEEP_SIZE", FALLOC_FL_KEEP_SIZE}, {"PUNCH_HOLE", FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE},
    {"ZERO_RANGE", FALLOC_FL_ZERO_RANGE}, NAMED(FIEMAP_FLAG_SYNC), NAMED(FIEMAP_FLAG_XATTR),
    NAMED(FS_IMMUTABLE_FL), NAMED(FS_APPEND_FL), NAMED(FS_NOATIME_FL), NAMED(FS_SYNC_FL), NAMED(FS_DIRSYNC_FL),
    NAMED(MS_RDONLY), NAMED(MS_REMOUNT), NAMED(MS_STRICTATIME), NAMED(MS_NOATIME), NAMED(MS_SYNCHRONOUS),
    NAMED(MS_DIRSYNC), NAMED(USRQUOTA), NAMED(GRPQUOTA), NAMED(FITRIM), NAMED(FIFREEZE), NAMED(FS_IOC_FIEMAP),
    NAMED(FITHAW), NAMED(FS_JOURNAL_DATA_FL), NAMED(FS_TOPDIR_FL), NAMED(F_RDLCK), NAMED(F_WRLCK), NAMED(F_UNLCK),
    NAMED(F_GETLK), NAMED(F_SETLK), NAMED(F_SETLKW), NAMED(F_OFD_SETLK),
    {"NL", DLM_LOCK_NL}, {"CR", DLM_LOCK_CR}, {"CW", DLM_LOCK_CW}, {"PR", DLM_LOCK_PR}, {"PW", DLM_LOCK_PW}, {"EX", DLM_LOCK_EX},
    {"NOQUEUE", DLM_LKF_NOQUEUE}, {"NOQUEUEBAST", DLM_LKF_NOQUEUEBAST}, {"VALBLK", DLM_LKF_VALBLK},
    {"IVVALBLK", DLM_LKF_IVVALBLK}, {"CANCEL", DLM_LKF_CANCEL}, {"QUECVT", DLM_LKF_QUECVT},
    {"CONVDEADLK", DLM_LKF_CONVDEADLK}, {"ALTPR", DLM_LKF_ALTPR}, {"ALTCW", DLM_LKF_ALTCW},
    /* From fs/ocfs2/ocfs2_ioctl.h, which no package installs. */
    {"RESVSP", 0x40305828}, {"UNRESVSP", 0x40305829}, {"RESVSP64", 0x4030582a}, {"UNRESVSP64", 0x4030582b},
    {"GROUP_EXTEND", 0x40046f01}, {"GROUP_ADD", 0x40186f02}, {"GROUP_ADD64", 0x40186f03},
    {"REFLINK", 0x40186f04}, {"INFO", 0x80106f05}, {"MOVE_EXT", 0x40406f06},
    // clang-format on
};

static const char* word_at(const struct arguments* in, int index) {
  if (index >= in->count || index >= MAX_ARGUMENTS) {
    die_usage("syscalls: %s: argument %d is missing", in->words[-1], index + 1);
  }
  return in->words[index];
}

/* Returns NULL unless the word names a descriptor. */
static int* kept_descriptor(const char* word) {
  const int is_one = strlen(word) == 3 && strncmp(word, "fd", 2) == 0 && word[2] >= '0' && word[2] < '0' + KEPT_COUNT;
  return is_one ? &kept[word[2] - '0'] : NULL;
}

const char* text_argument(const struct arguments* in, int index) {
  static char texts[MAX_ARGUMENTS][TEXT_BYTES];
  const char* word = word_at(in, index);
  const int* fd = kept_descriptor(word);
  const char* brace = strchr(word, '{');
  char* text = texts[index];
  if (fd != NULL) {
    sprintf(text, "/proc/self/fd/%d", *fd);
    return text;
  }
  if (brace == NULL) {
    return word;
  }
  const size_t start = (size_t)(brace - word);
  const char* slash = strrchr(word, '/');
  const size_t length = strtoul(brace + 1, NULL, 10) + (slash == NULL ? 0 : (size_t)(slash + 1 - word));
  if (length < start || length >= TEXT_BYTES) {
    die_usage("syscalls: %s: the length must be at least that of the name, and below %d", word, TEXT_BYTES);
  }
  memset(text, '_', length);
  memcpy(text, word, start);
  text[length] = '\0';
  return text;
}

/* Parses one term of a sum, and advances `at` past it. */
static long parse_term(const char** at) {
  const size_t length = strcspn(*at, "+");
  char* end;
  long value = strtol(*at, &end, 0);
  if (end != *at) {
    const char* unit = *end == '\0' ? NULL : strchr("kmgt", *end);
    *at = end + (unit != NULL);
    return unit == NULL ? value : value * (1L << (*unit == 'k' ? 10 : *unit == 'm' ? 20 : *unit == 'g' ? 30 : 40));
  }
  for (size_t i = 0; i < sizeof(constants) / sizeof(constants[0]); i++) {
    if (strncmp(constants[i].name, *at, length) == 0 && constants[i].name[length] == '\0') {
      *at += length;
      return constants[i].value;
    }
  }
  die_usage("syscalls: %s: no such number or constant", *at);
}

long number_argument(const struct arguments* in, int index) {
  const char* at = word_at(in, index);
  long sum = parse_term(&at);
  while (*at == '+') {
    at++;
    sum += parse_term(&at);
  }
  if (*at != '\0') {
    die_usage("syscalls: %s: not a number", in->words[index]);
  }
  return sum;
}

long number_or(const struct arguments* in, int index, long fallback) {
  return index < in->count ? number_argument(in, index) : fallback;
}

int file_argument(const struct arguments* in, int index, int flags) {
  const int* known = kept_descriptor(word_at(in, index));
  if (known != NULL) {
    return *known;
  }
  const int fd = open(text_argument(in, index), flags, 0666);
  if (fd >= 0) {
    opened[opened_count++] = fd;
  } else if (open_error == 0) {
    open_error = errno;
  }
  return fd;
}

long keep_descriptor(const struct arguments* in, int index, int fd) {
  int* slot = kept_descriptor(word_at(in, index));
  if (slot == NULL) {
    die_usage("syscalls: %s: expected fd0 to fd%d", in->words[index], KEPT_COUNT - 1);
  }
  if (*slot >= 0) {
    close(*slot);
  }
  *slot = fd;
  return fd < 0 ? -1 : 0;
}

void close_kept_descriptors(void) {
  for (int i = 0; i < KEPT_COUNT; i++) {
    if (kept[i] >= 0) {
      close(kept[i]);
    }
    kept[i] = -1;
  }
}

int release_arguments(void) {
  const int error = open_error;
  while (opened_count > 0) {
    close(opened[--opened_count]);
  }
  open_error = 0;
  return error;
}
