// SPDX-License-Identifier: GPL-2.0-or-later
/* The input loop and the output format of `o2work calls`. */
#include "calls.h"

#include <errno.h>
#include <grp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "commands.h"
#include "common.h"
#include "options.h"

/* The runner truncates lines of more than 4096 bytes. */
#define VALUES_PER_LINE 150
/* A call may exceed CALL_MAX_VALUES by its fixed fields. */
#define VALUE_CAPACITY (CALL_MAX_VALUES + 64)

/* The last name, which programs call s/d, is too long to be stored inside a dentry. */
const char* const call_file_names[CALL_FILE_COUNT] = {"a", "b", "s/c",
                                                      "s/d_______________________________________________"};
struct open_file call_files[CALL_FILE_COUNT] = {{.fd = -1}, {.fd = -1}, {.fd = -1}, {.fd = -1}};
const char* call_mount_point;
unsigned char* call_buffer;

/* The values of FuzzCall::Stage. */
enum stage { STAGE_WHOLE, STAGE_START, STAGE_PEEK, STAGE_JOIN };

/* A line may begin with "@" and these four numbers. */
struct prefix {
  int directory;
  int enters; /* the call needs the working directory */
  int stage;
  int ticket;
};

static struct {
  int64_t error, started;
  int64_t values[VALUE_CAPACITY];
} outcome;
static int64_t* const values = outcome.values;
static size_t used_values;
static size_t runs_position;
static int runs_truncated;

size_t add_value(int64_t value) {
  if (used_values < VALUE_CAPACITY) {
    values[used_values++] = value;
  }
  return used_values - 1;
}

void set_value(size_t position, int64_t value) {
  values[position] = value;
}

size_t value_count(void) {
  return used_values;
}

static int64_t nanoseconds_of(struct timespec time) {
  return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

void add_stat_values(const struct stat* status) {
  add_value(status->st_size);
  add_value((int64_t)status->st_nlink);
  add_value(status->st_mode & 07777);
  add_value(status->st_uid);
  add_value(status->st_gid);
  add_value(nanoseconds_of(status->st_mtim));
  add_value(nanoseconds_of(status->st_ctim));
  add_value((int64_t)status->st_ino);
}

void begin_runs(void) {
  runs_position = add_value(0);
  runs_truncated = 0;
}

/* Compares 32 bytes per iteration, because scanning the data dominates a read on an emulated CPU. */
static int64_t run_length(const unsigned char* data, int64_t length) {
  const uint64_t word = data[0] * 0x0101010101010101ULL;
  int64_t end = 0;
  for (; end + 32 <= length; end += 32) {
    uint64_t words[4];
    memcpy(words, data + end, sizeof(words));
    if (((words[0] ^ word) | (words[1] ^ word) | (words[2] ^ word) | (words[3] ^ word)) != 0) {
      break;
    }
  }
  while (end < length && data[end] == data[0]) {
    end++;
  }
  return end;
}

void add_runs(const unsigned char* data, int64_t length) {
  values[runs_position] += length;
  while (length > 0 && !runs_truncated) {
    const int64_t run = run_length(data, length);
    if (used_values > runs_position + 1 && values[used_values - 1] == data[0]) {
      values[used_values - 2] += run;
    } else if (used_values < CALL_MAX_VALUES) {
      add_value(run);
      add_value(data[0]);
    } else {
      runs_truncated = 1;
    }
    data += run;
    length -= run;
  }
}

int64_t close_and_return(int fd, int64_t result) {
  const int error = errno;
  close(fd);
  errno = error;
  return result;
}

/* Results are sent in batches, because each SSH packet costs more than most calls. This thread sends the
 * results before a call that hangs, so that the runner knows which call it is. */
static void* flush_every_second(void* unused) {
  for (;;) {
    sleep(1);
    fflush(stdout);
  }
  return unused;
}

static const struct call_row* find_call(const char* name) {
  const struct call_row* const tables[] = {data_calls, inode_calls, name_calls, volume_calls};
  for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
    for (const struct call_row* row = tables[i]; row->name != NULL; row++) {
      if (row->name[0] == name[0] && strcmp(row->name, name) == 0) {
        return row;
      }
    }
  }
  die_usage("calls: no such call: %s", name);
}

/* Returns the rest of the line. */
static char* parse_prefix(char* line, struct prefix* prefix) {
  *prefix = (struct prefix){.enters = 1};
  if (line[0] != '@') {
    return line;
  }
  int length = 0;
  if (sscanf(line, "@%d %d %d %d %n", &prefix->directory, &prefix->enters, &prefix->stage, &prefix->ticket,
             &length) != 4 ||
      (unsigned)prefix->directory >= CALL_MAX_DIRECTORIES || (unsigned)prefix->stage > STAGE_JOIN ||
      (unsigned)prefix->ticket >= CALL_MAX_TICKETS) {
    die_usage("calls: %s: a directory, stage or ticket is out of range", line);
  }
  return line + length;
}

static void run_call(const struct call_row* row, const struct call* call, const struct prefix* prefix) {
  /* File times come from the coarse clock, so a time that this call sets is not before `started`. */
  struct timespec started;
  clock_gettime(CLOCK_REALTIME_COARSE, &started);
  outcome.started = nanoseconds_of(started);
  outcome.error = (prefix->enters && enter_selected_directory() != 0) || row->run(call) < 0 ? errno : 0;
}

static void start_call(const struct call_row* row, const struct call* call, const struct prefix* prefix) {
  const int result_fd = fork_waiter(prefix->ticket);
  if (result_fd >= 0) {
    run_call(row, call, prefix);
    const ssize_t size = (char*)(values + used_values) - (char*)&outcome;
    _exit(write(result_fd, &outcome, (size_t)size) == size ? 0 : 1);
  }
  /* The child may change the flags of the shared descriptor, and ends the shared listing. */
  call_files[call->file].flags = -1;
  if (strcmp(row->name, "list") == 0) {
    close_listing();
  }
}

static void execute_line(char* line) {
  struct prefix prefix;
  line = parse_prefix(line, &prefix);
  char* rest = strchr(line, ' ');
  if (rest == NULL) {
    die_usage("calls: %s: expected a name and six numbers", line);
  }
  *rest++ = '\0';
  const struct call_row* row = find_call(line);
  int64_t numbers[6];
  for (size_t i = 0; i < 6; i++) {
    numbers[i] = strtoll(rest, &rest, 10);
  }
  if ((uint64_t)numbers[0] >= CALL_FILE_COUNT || (uint64_t)numbers[1] >= CALL_FILE_COUNT || numbers[2] < 0 ||
      (uint64_t)numbers[3] > CALL_BUFFER_BYTES) {
    die_usage("calls: %s: a file, offset or length is out of range", line);
  }
  const struct call call = {(int)numbers[0], (int)numbers[1],         numbers[2], numbers[3], numbers[4],
                            numbers[5],      rest + strspn(rest, " ")};
  select_directory(prefix.directory);
  used_values = 0;
  outcome.error = outcome.started = 0;
  if (prefix.stage == STAGE_WHOLE) {
    run_call(row, &call, &prefix);
  } else if (prefix.stage == STAGE_START) {
    start_call(row, &call, &prefix);
  } else if (prefix.stage == STAGE_PEEK) {
    outcome.error = has_waiter_returned(prefix.ticket) ? 0 : EAGAIN;
  } else {
    used_values = join_waiter(prefix.ticket, &outcome, sizeof(outcome)) / sizeof(values[0]) - 2;
  }
  printf("%lld %lld", (long long)outcome.error, (long long)outcome.started);
  for (size_t i = 0; i < used_values; i++) {
    printf(i % VALUES_PER_LINE == VALUES_PER_LINE - 1 ? " \\\n%lld" : " %lld", (long long)values[i]);
  }
  putchar('\n');
}

int run_calls_subcommand(int argc, char* argv[]) {
  call_mount_point = parse_options(argc, argv, NULL, 0);
  call_buffer = aligned_alloc(4096, CALL_BUFFER_BYTES);
  umask(0);
  /* The call "access" must not get permissions from a supplementary group. */
  if (setgroups(0, NULL) != 0 && errno != EPERM) {
    die_errno("setgroups");
  }
  static char output[1 << 16];
  setvbuf(stdout, output, _IOFBF, sizeof(output));
  pthread_t flusher;
  if (call_buffer == NULL || (errno = pthread_create(&flusher, NULL, flush_every_second, NULL)) != 0) {
    die_errno("calls");
  }
  pthread_detach(flusher);

  static char input[1 << 16];
  size_t filled = 0;
  for (ssize_t count; (count = read(STDIN_FILENO, input + filled, sizeof(input) - filled)) > 0;) {
    filled += (size_t)count;
    char* line = input;
    for (char* end; (end = memchr(line, '\n', (size_t)(input + filled - line))) != NULL; line = end + 1) {
      *end = '\0';
      execute_line(line);
    }
    filled -= (size_t)(line - input);
    memmove(input, line, filled);
    fflush(stdout);
  }
  return 0;
}
