// SPDX-License-Identifier: GPL-2.0-or-later
// The workload of races.cc. Processes contend with those of other nodes for the files in the working
// directory, until the standard input ends. At its end, each prints "ROLE STEPS INCREMENTS".
// usage: races NODE NODES SEED ROLE...    one process for each ROLE; NODES is at most 16
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define DOMAIN "/dlm/races"
enum { MAX_NODES = 16, MAX_ROLES = 32, NAMES = 3, DOMAIN_LOCKS = 5, PURGE_INTERVAL_MS = 8000 };

static int node, node_count, role_index, increments;

#define MUST(call) must(call, #call)
static long must(long result, const char* call) {
  if (result < 0) err(1, "%s", call);
  return result;
}

// Another node may have created or removed the name. For EEXIST, see the bug create-says-exists.
#define RACY(call, further_error) racy(call, further_error, #call)
static long racy(long result, int further_error, const char* call) {
  return result < 0 && (errno == ENOENT || errno == ESTALE || errno == further_error) ? result : must(result, call);
}

// Returns false if the workload must end.
static bool pause_ms(int ms) {
  return MUST(poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, ms)) == 0;
}

static int read_number(int fd, int slot) {
  int value = 0;
  if (MUST(pread(fd, &value, sizeof value, slot * sizeof value)) != sizeof value) errx(1, "short read");
  return value;
}

static void write_number(int fd, int slot, int value) {
  if (MUST(pwrite(fd, &value, sizeof value, slot * sizeof value)) != sizeof value) errx(1, "short write");
}

// Waits for the lock, only tries it, or cancels the request by a signal. Returns whether it was granted.
static bool request_flock(int fd, int mode) {
  const int method = rand() % 3;
  const bool tries = method == 1, cancels = method == 2;
  MUST(setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = cancels ? 500 << rand() % 11 : 0},
                 NULL));
  const int error = flock(fd, mode | (tries ? LOCK_NB : 0)) == 0 ? 0 : errno;
  MUST(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL));
  if (error != 0 && !(tries && error == EAGAIN) && !(cancels && error == EINTR))
    errx(1, "flock: %s", strerror(error));
  return error == 0;
}

// Increments the counter of all nodes under an exclusive flock, or watches it under a shared one.
static void step_counter(void) {
  static int last;
  const int fd = MUST(open("counter", O_RDWR)), mode = rand() % 4 ? LOCK_EX : LOCK_SH;
  if (request_flock(fd, mode)) {
    const int value = read_number(fd, 0);
    if (value < last) errx(1, "lost update: the counter fell from %d to %d", last, value);
    last = value;
    if (mode == LOCK_EX) {
      write_number(fd, 0, ++last);
      increments++;
    } else {
      pause_ms(100);
      if (read_number(fd, 0) != value) errx(1, "the counter changed under a shared flock");
    }
  }
  MUST(close(fd));
}

// Increments the process's own number in a shared page. A write after a read converts the inode's lock
// upwards, which crosses the requests of the other nodes.
static void step_page(void) {
  static int last = -1;
  const int fd = MUST(open("page", O_RDWR)), slot = (node - 1) * MAX_ROLES + role_index;
  const int value = read_number(fd, slot);
  if (last >= 0 && value != last) errx(1, "lost update: wrote %d, read %d", last, value);
  last = value;
  if (rand() % 2) {
    write_number(fd, slot, ++last);
    increments++;
  }
  MUST(close(fd));
}

// Removing a name makes the other nodes evict the inode, while writers still request its locks.
static void step_names(void) {
  char name[16];
  snprintf(name, sizeof name, "names/%d", rand() % NAMES);
  const int action = rand() % 4;
  if (action == 0) {
    RACY(unlink(name), 0);
  } else if (action == 1) {
    RACY(stat(name, &(struct stat){0}), 0);
  } else {
    const int fd = RACY(open(name, O_RDWR | O_CREAT, 0644), EEXIST);
    if (fd < 0) return;
    for (int left = 1 + rand() % 3; left > 0 && pause_ms(rand() % 500); left--) write_number(fd, node, left);
    MUST(close(fd));
  }
}

static int open_idle_file(int number) {
  char name[16];
  snprintf(name, sizeof name, "idle/%d", number);
  return MUST(open(name, O_RDONLY));
}

static void lock_idle_file(int number) {
  const int fd = open_idle_file(number);
  request_flock(fd, rand() % 2 ? LOCK_SH : LOCK_EX);
  MUST(close(fd));
}

// Looks for the masters of resources that this node has seldom used.
static void step_lookup(void) {
  lock_idle_file(rand() % MAX_ROLES);
}

// The nodes aim at each other's windows by their wall clocks. A miss makes only that step less effective.
static long now_ms(void) {
  struct timeval now;
  MUST(gettimeofday(&now, NULL));
  return now.tv_sec * 1000 + now.tv_usec / 1000;
}

static bool pause_until(long ms) {
  const long left = ms - now_ms();
  return pause_ms(left > 0 ? left : 0);
}

// Requests a lock just when o2dlm purges its unused resource: first on another node, and then on this one.
static void step_purge(void) {
  const int period = 4 * PURGE_INTERVAL_MS, phase = role_index * period / MAX_ROLES;
  const long start = ((now_ms() - phase) / period + 1) * period + phase, release = start + 3000;
  const int rank = (node + role_index) % node_count;
  if (!pause_until(start)) return;
  if (rank == 0) {
    const int fd = open_idle_file(role_index);
    MUST(flock(fd, LOCK_SH));
    MUST(flock(fd, LOCK_UN));
    pause_until(release);
    MUST(close(fd));
  } else if (rank == 1) {
    MUST(close(open_idle_file(role_index)));  // caches the inode
    if (pause_until(release + PURGE_INTERVAL_MS + rand() % 600)) lock_idle_file(role_index);
    if (pause_ms(PURGE_INTERVAL_MS + rand() % 600)) lock_idle_file(role_index);
  }
}

static bool have_children_succeeded(void) {
  bool failed = false;
  for (int status; wait(&status) > 0;) failed |= status != 0;
  return !failed;
}

static void use_domain_locks_at_once(long round) {
  for (int i = 0; i < DOMAIN_LOCKS; i++) {
    if (MUST(fork()) != 0) continue;
    char name[64];
    snprintf(name, sizeof name, DOMAIN "/%ld-%d", round, i);
    MUST(close(MUST(open(name, O_RDONLY | O_CREAT, 0600))));
    MUST(unlink(name));
    exit(0);
  }
  if (!have_children_succeeded()) exit(1);
}

// The master of some locks leaves a domain of dlmfs just when the other nodes request them. This migrates
// resources as an unmount does, at a fraction of the cost.
static void step_domain(void) {
  MUST(mkdir(DOMAIN, 0700));
  for (bool leaves = false; !leaves;) {
    const long period = 12000, round = now_ms() / period + 1, request = round * period + 4000;
    if (!pause_until(round * period)) break;
    leaves = round % node_count == node - 1;
    if (!leaves) pause_until(request);
    use_domain_locks_at_once(round);
    if (leaves) pause_until(request + rand() % 1000);
  }
  MUST(rmdir(DOMAIN));
}

static const struct role {
  const char* name;
  void (*step)(void);
} roles[] = {{"counter", step_counter}, {"page", step_page},     {"names", step_names},
             {"purge", step_purge},     {"lookup", step_lookup}, {"domain", step_domain}};

static const struct role* role_named(const char* name) {
  for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
    if (strcmp(name, roles[i].name) == 0) return &roles[i];
  errx(2, "%s: unknown role: use counter, page, names, purge, lookup or domain", name);
}

static void play(const struct role* role) {
  int steps = 0;
  do {
    role->step();
    steps++;
  } while (pause_ms(rand() % 1000));
  printf("%s %d %d\n", role->name, steps, increments);
}

static void interrupt_call(int signal) {
  (void)signal;
}

int main(int argc, char** argv) {
  const int count = argc - 4;
  if (count < 1 || count > MAX_ROLES || (node = atoi(argv[1])) < 1 || (node_count = atoi(argv[2])) < node ||
      node_count > MAX_NODES)
    errx(2, "usage: races NODE NODES SEED ROLE...");
  for (int i = 0; i < count; i++) role_named(argv[4 + i]);
  MUST(sigaction(SIGALRM, &(struct sigaction){.sa_handler = interrupt_call}, NULL));
  for (role_index = 0; role_index < count; role_index++) {
    if (MUST(fork()) != 0) continue;
    srand((strtoul(argv[3], NULL, 10) * MAX_NODES + node) * MAX_ROLES + role_index);
    play(role_named(argv[4 + role_index]));
    return 0;
  }
  return have_children_succeeded() ? 0 : 1;
}
