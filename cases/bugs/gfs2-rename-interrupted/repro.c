// SPDX-License-Identifier: GPL-2.0-or-later
// Guards: a rename on GFS2 does not fail because its process is stopped and continued
// Fs: gfs2
// Directory: /mnt
// Timeout: 300
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define RENAMES 500

static int rename_back_and_forth(void) {
  const char* names[] = {"one", "other"};
  int done = 0, interrupted = 0;
  while (done + interrupted < RENAMES) {
    if (rename(names[done % 2], names[1 - done % 2]) == 0)
      ++done;
    else if (errno == EINTR)
      ++interrupted;
    else
      err(1, "rename");
  }
  if (interrupted > 0) errx(1, "%d of %d renames failed with EINTR", interrupted, RENAMES);
  return 0;
}

int main(void) {
  if (close(creat("one", 0644)) != 0) err(1, "creat");
  const pid_t child = fork();
  if (child < 0) err(1, "fork");
  if (child == 0) return rename_back_and_forth();
  // A process without signal handlers must never see EINTR. The pause lets the child enter the next rename.
  int status = 0;
  do {
    kill(child, SIGCONT);
    usleep(2000);
    kill(child, SIGSTOP);
  } while (waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
