// SPDX-License-Identifier: GPL-2.0-or-later
/* The input loop of `o2work syscalls`, its prefixes, and its loops and background processes. */
#include "syscalls.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "call.h"
#include "commands.h"
#include "common.h"

/* The runner truncates lines of more than 4096 bytes. */
enum { RESULT_BYTES = 3000, LINE_BYTES = 2048, MAX_WORDS = 128, MAX_CHILDREN = 8 };

_Alignas(4096) unsigned char syscall_buffer[SYSCALL_BUFFER_BYTES];
int use_compat_ioctl;

static char result[RESULT_BYTES];
static size_t result_length;
/* In shared memory. */
static struct child {
  pid_t pid;
  int error;
  long rounds;
}* children;
static int child_count;
static volatile sig_atomic_t is_interrupted;

void report(const char* format, ...) {
  const int error = errno;
  va_list list;
  va_start(list, format);
  vsnprintf(result + result_length, sizeof(result) - result_length, format, list);
  va_end(list);
  result_length += strlen(result + result_length);
  errno = error;
}

long report_data(const unsigned char* data, long length) {
  if (length >= 0) {
    report(" bytes=%ld data=", length);
  }
  for (long start = 0, end = 0; start < length; start = end) {
    while (end + 256 < length && memcmp(data + end, data + end + 1, 256) == 0) {
      end += 256;
    }
    while (end < length && data[end] == data[start]) {
      end++;
    }
    report("%s%ld*%02x", start == 0 ? "" : ",", end - start, data[start]);
  }
  return length;
}

static int compare_names(const void* a, const void* b) {
  return strcmp(*(char* const*)a, *(char* const*)b);
}

void report_names(char** names, size_t count) {
  size_t distinct = 0, bytes = 0;
  qsort(names, count, sizeof(*names), compare_names);
  for (size_t i = 0; i < count; i++) {
    distinct += i == 0 || strcmp(names[i - 1], names[i]) != 0;
    bytes += strlen(names[i]);
  }
  report(" count=%zu distinct=%zu%s", count, distinct, bytes < 300 ? " names=" : "");
  for (size_t i = 0; i < count && bytes < 300; i++) {
    report("%s%s", i == 0 ? "" : ",", names[i]);
  }
}

static long run_by_signature(const struct syscall_row* row, const struct arguments* in) {
  long values[6] = {0};
  int word = 0;
  for (size_t i = 0; row->signature[i] != '\0'; i++) {
    const char kind = row->signature[i];
    values[i] = kind == 'd'   ? AT_FDCWD
                : kind == 's' ? (long)text_argument(in, word++)
                : kind == 'n' ? number_or(in, word++, 0)
                              : file_argument(in, word++, kind == 'r' ? O_RDONLY : O_RDWR | O_CREAT);
  }
  const long value = syscall(row->number, values[0], values[1], values[2], values[3], values[4], values[5]);
  if (value >= 0) {
    report(" value=%ld", value);
  }
  return value;
}

/* Returns 0 or the errno. */
static int run_call(int count, char** words) {
  const struct syscall_row* const tables[] = {data_syscalls, inode_syscalls, ioctl_syscalls, lock_syscalls, volume_syscalls};
  use_compat_ioctl = count > 1 && strcmp(words[0], "compat") == 0;
  const struct arguments in = {count - 1 - use_compat_ioctl, words + 1 + use_compat_ioctl};
  const char* name = count > 0 ? in.words[-1] : "";
  result[result_length = 0] = '\0';
  for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
    for (const struct syscall_row* row = tables[i]; row->name != NULL; row++) {
      if (row->name[0] == name[0] && strcmp(row->name, name) == 0) {
        const int error = (row->run != NULL ? row->run(&in) : run_by_signature(row, &in)) < 0 ? errno : 0;
        const int open_error = release_arguments();
        return open_error != 0 ? open_error : error;
      }
    }
  }
  die_usage("syscalls: no such call: %s", name);
}

/* Runs "ROUNDS CALL ; CALL ..." until a call fails that lacks the prefix "try". The first % in a word stands for the number of the round. */
static int repeat_calls(int count, char** words, long* done) {
  const long rounds = number_argument(&(struct arguments){count - 1, words + 1}, 0);
  static char texts[MAX_WORDS][LINE_BYTES / 8];
  char* call[MAX_WORDS];
  for (*done = 0; *done < rounds && (*done == 0 || !is_interrupted); ++*done) {
    for (int i = 2, used = 0; i <= count; i++) {
      if (i < count && strcmp(words[i], ";") != 0) {
        const char* mark = strchr(words[i], '%');
        if (mark != NULL) {
          snprintf(texts[i], sizeof(texts[i]), "%.*s%ld%s", (int)(mark - words[i]), words[i], *done, mark + 1);
        }
        call[used++] = mark != NULL ? texts[i] : words[i];
        continue;
      }
      const int may_fail = used > 0 && strcmp(call[0], "try") == 0;
      const int error = run_call(used - may_fail, call + may_fail);
      if (error != 0 && !may_fail) {
        return error;
      }
      used = 0;
    }
  }
  return 0;
}

static void note_interrupt(int number) {
  is_interrupted = number;
}

static int spawn_child(int count, char** words) {
  if (child_count == MAX_CHILDREN) {
    die_usage("syscalls: more than %d processes: join them first", MAX_CHILDREN);
  }
  struct child* child = &children[child_count];
  *child = (struct child){.error = ECHILD};
  const pid_t pid = fork();
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    child->error = repeat_calls(count, words, &child->rounds);
    _exit(0);
  }
  if (pid < 0) {
    return errno;
  }
  child->pid = pid;
  child_count++;
  report(" pid=%d", pid);
  return 0;
}

/* Sends the signal, unless it is 0, and waits for all children. Returns the first error of any. */
static int join_children(int signal_number) {
  int error = 0;
  long fewest_rounds = -1;
  for (int i = 0; i < child_count; i++) {
    kill(children[i].pid, signal_number);
  }
  for (int i = 0; i < child_count; i++) {
    waitpid(children[i].pid, NULL, 0);
    error = error != 0 ? error : children[i].error;
    fewest_rounds = i == 0 || children[i].rounds < fewest_rounds ? children[i].rounds : fewest_rounds;
  }
  child_count = 0;
  report(" done=%ld", fewest_rounds);
  return error;
}

static int run_words(int count, char** words) {
  result[result_length = 0] = '\0';
  if (count > 2 && strcmp(words[0], "as") == 0) {
    const unsigned id = (unsigned)atoi(words[1]);
    if (setegid(id) != 0 || seteuid(id) != 0) {
      die_errno("syscalls: as");
    }
    const int error = run_words(count - 2, words + 2);
    if (seteuid(getuid()) != 0 || setegid(getgid()) != 0) {
      die_errno("syscalls: as");
    }
    return error;
  }
  if (strcmp(words[0], "repeat") == 0) {
    long done;
    const int error = repeat_calls(count, words, &done);
    report(" done=%ld", done);
    return error;
  }
  return strcmp(words[0], "spawn") == 0       ? spawn_child(count, words)
         : strcmp(words[0], "join") == 0      ? join_children(0)
         : strcmp(words[0], "interrupt") == 0 ? join_children(SIGUSR1)
                                              : run_call(count, words);
}

int run_syscalls_subcommand(int argc, char* argv[]) {
  if (argc != 1) {
    die_usage("syscalls: %s: the calls come from standard input", argv[1]);
  }
  children = mmap(NULL, MAX_CHILDREN * sizeof(*children), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (children == MAP_FAILED || (setgroups(0, NULL) != 0 && errno != EPERM)) {
    die_errno("syscalls");
  }
  sigaction(SIGUSR1, &(struct sigaction){.sa_handler = note_interrupt}, NULL);
  signal(SIGXFSZ, SIG_IGN);
  static char output[1 << 16];
  setvbuf(stdout, output, _IOFBF, sizeof(output));
  /* Results are sent at an empty line, because each SSH packet costs more than most calls. */
  for (char line[LINE_BYTES]; fgets(line, sizeof(line), stdin) != NULL;) {
    char* words[MAX_WORDS];
    int count = 0;
    if (strlen(line) == sizeof(line) - 1) {
      die_usage("syscalls: a line has more than %d bytes", LINE_BYTES - 3);
    }
    for (char* word = strtok(line, " \n"); word != NULL; word = strtok(NULL, " \n")) {
      if (count == MAX_WORDS) {
        die_usage("syscalls: a line has more than %d words", MAX_WORDS);
      }
      words[count++] = word;
    }
    if (count == 0) {
      fflush(stdout);
      continue;
    }
    const int error = run_words(count, words);
    printf("%s%s\n", errno_text(error), result);
  }
  return 0;
}
