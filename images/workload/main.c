// SPDX-License-Identifier: GPL-2.0-or-later
/* o2work is the workload program that cases run on a node. Its subcommands write to a shared disk or file
 * system and verify the result. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "commands.h"
#include "common.h"

static const char help[] =
    "usage: o2work COMMAND PATH [options]\n"
    "Runs a workload on a shared disk or file system and verifies the result.\n"
    "Timestamps (<ns>) are CLOCK_MONOTONIC nanoseconds. EOF means the end of standard input.\n"
    "\n"
    "  sectors DEV --first S --index I --stride N --count C --rounds R [--block B] [--check] [--buffered]\n"
    "      Detects lost writes to adjacent blocks. Node I of N (counted from 0) owns the C blocks\n"
    "      S + k*N + I, of B bytes each (default 512). Each round writes these blocks with O_DSYNC and\n"
    "      O_DIRECT (--buffered: without O_DIRECT) and reads them back. --check only reads, and expects\n"
    "      the data of round R; run it after all nodes have finished.\n"
    "      Prints \"checked=.. lost=..\" and the first lost write. Exits with 1 if a write was lost.\n"
    "      Example for three nodes at once:\n"
    "        o2work sectors /dev/shared0 --first 2048 --index $((node-1)) --stride 3 --count 64 --rounds 50\n"
    "  append FILE --node N [--records R] [--first F] [--interval-ms T]\n"
    "      Appends R checksummed records, numbered from F (default 1), one every T ms. Without R, runs\n"
    "      until it is killed. Calls fsync after each record and then prints \"ack <number> <ns>\".\n"
    "      An acknowledged record must survive any crash.\n"
    "  check FILE\n"
    "      Verifies the records that append wrote. Prints \"records=.. torn=.. zero=.. repeated=..\", and\n"
    "      \"node=.. last=.. missing=..\" for each node.\n"
    "      Exits with 1 if a record is torn, zeroed, repeated or missing.\n"
    "  sums DIR [--facts]\n"
    "      Prints \"<crc32c> <bytes> <path>\" or \"cannot read <path>: <error>\" for each regular file of up\n"
    "      to 16 MiB below DIR. Does not descend into other file systems.\n"
    "      --facts prints \"<path>\" for every inode instead, followed by \"<tab><name>=<value>\" for the\n"
    "      checksum and each inode attribute except the atime. The checksum of a larger file covers\n"
    "      16 samples of 1 MiB, including the first and the last MiB.\n"
    "  names DIR [--bytes N] [--pause]\n"
    "      Prints the names in DIR, read with a getdents64 buffer of N bytes (default 2048).\n"
    "      --pause waits for EOF after the first buffer.\n"
    "  lock FILE [--hold] [--try] [--timeout-ms T [--retry]] [--posix]\n"
    "      Takes an exclusive lock with flock, which o2cb makes cluster-wide, or with fcntl (--posix).\n"
    "      Prints \"waiting <ns>\", \"locked <ns>\" and \"unlocked <ns>\". --hold keeps the lock until EOF.\n"
    "      --try does not wait, and --timeout-ms waits at most T ms; both print \"busy <ns>\" and exit\n"
    "      with 1 if they do not get the lock. --retry instead requests it again after the timeout.\n"
    "  stall FILE [--seconds S] [--interval-ms T]\n"
    "      Measures write latency: writes 4 KiB and calls fsync, every T ms for S seconds (default 10).\n"
    "      Prints \"stall <start ns> ms=..\" for each write that takes 100 ms or more, and finally\n"
    "      \"writes=.. longest_ms=.. at=<start ns>\".\n"
    "  call [--mark M] [--fail-nth N] CALL\n"
    "      Makes one system call and prints \"ok\" or the name of the errno. CALL is one of:\n"
    "        ln TARGET LINK, rm LINK, mkdir DIR, rmdir DIR, write FILE TEXT, mount DEV DIR, umount DIR,\n"
    "        reflink FILE COPY\n"
    "      ln creates a symlink. mount mounts ocfs2 with heartbeat=local. --mark writes the trace markers\n"
    "      \"mark=M phase=begin\" and \"mark=M phase=end\" around the call. --fail-nth makes the Nth memory\n"
    "      allocation of the call fail, and prints \"injected\" before the result if that happened.\n"
    "  walk [--seed S] [--ops N] [--walkers W] [--address IP] [--volume DEV --uuid UUID --directory DIR]\n"
    "       [--mounts M]\n"
    "      Also installed as o2walk. Removes any configured cluster. Then W threads (default 1) run N random\n"
    "      operations on o2cb's configfs and sysfs files and compare each result with a reference model.\n"
    "      Prints \"steps=.. links=.. ..\". On a mismatch, prints a minimized reproducer and exits with 1.\n"
    "      With --volume and a single thread, also mounts the volume up to M times (default 3).\n"
    "  history DIR --node N [--threads T] [--seed S] [--pause-ms P] [--posix]\n"
    "      Runs random operations in T threads until EOF and logs them for a consistency check. The threads\n"
    "      append, overwrite blocks (buffered, O_DIRECT, mmap), rename, increment a counter under a\n"
    "      cluster-wide lock (flock, or fcntl with --posix), change inode attributes, links and names, check\n"
    "      the changes of other threads, and write shared blocks without a lock.\n"
    "      Prints \"ready <ns>\", and then two lines for each operation:\n"
    "        begin <thread> <op> <kind> <object> <version> <ns>\n"
    "        end <thread> <op> <result> <version> <seen> <board> <ns> [<object>]\n"
    "      A change that ends with ok is durable, unless its kind is set or race_*.\n"
    "  history-state DIR\n"
    "      Prints \"state <object> <version>\" for each object that history wrote, and then \"done\".\n"
    "      The version of a corrupt object is -1.\n"
    "  attributes FILE [--count N] [--remove M]\n"
    "      Sets N (default 300) extended attributes of 100 bytes, named user.0, user.1 and so on.\n"
    "      Then removes the last M of them.\n"
    "  turns DIR --node N --nodes M [--seed S] [--unit CLUSTER_SIZE] [--most MAX_FILE_SIZE]\n"
    "      Kept for existing scripts. New tests should use `o2lab fuzz` or fuzz_program.\n"
    "      Changes a few files in lockstep with the other nodes and compares them with a model. The seed\n"
    "      determines the operations of each step. Reads these commands from standard input:\n"
    "        do STEP             runs this node's operation and prints \"did ERRNO DESCRIPTION\"\n"
    "        look STEP ERRNO...  applies each node's result to the model and checks a random sample\n"
    "        all                 checks all files\n"
    "      A check prints \"differs: ..\" for each mismatch, and then \"looked <number of mismatches>\".\n"
    "  calls MOUNT_POINT\n"
    "      Executes the file system calls of `o2lab fuzz`, one for each line of standard input:\n"
    "        NAME FILE SOURCE OFFSET LENGTH ARGUMENT BYTE [TEXT]\n"
    "      Prints \"<errno> <wall clock ns> <values>...\" for each. A line that ends in \\ is continued.\n"
    "  syscalls\n"
    "      Makes the system call in each line of standard input, such as \"mkdir d 0755\" or \"as 1000 stat d\".\n"
    "      Prints \"ok\" or the name of the errno, and the results as KEY=VALUE, at an empty line and at EOF.\n"
    "      cases/fs/calls/README.md lists the calls.\n"
    "  runs FILE...\n"
    "      Prints the files run-length encoded: COUNT*BYTE for each run of equal bytes.\n"
    "  race DIR --node N [--count C] [--remove | --look]\n"
    "      Races with other nodes to create (or --remove) C names (default 1000), numbered from 0, as\n"
    "      files, directories, hard links and symlinks. Before each name, prints \"ready\" and waits for a\n"
    "      newline on standard input. Prints 1 for each name that this node won, and 0 for the others.\n"
    "      --look only prints the node that created each name, or - if the name does not exist.\n"
    "  listing DIR --stay S [--make M --node N] [--length L]\n"
    "      Lists DIR repeatedly until EOF and checks that each of S permanent names appears exactly once.\n"
    "      With --make, creates the permanent names instead, and then keeps creating and removing M other\n"
    "      names until EOF. Each name has L characters (default 60).\n"
    "  now\n"
    "      Prints \"now <ns>\".\n"
    "\n"
    "Exit status: 0 success, 1 a check failed, 2 usage error, 3 a system call failed (see standard error).\n";

int run_now_subcommand(int argc, char* argv[]) {
  (void)argc;
  (void)argv;
  print_line("now %" PRId64, now_ns());
  return 0;
}

int main(int argc, char* argv[]) {
  if (strcmp(basename(argv[0]), "o2walk") == 0) {
    return run_walk_subcommand(argc, argv);
  }
  static const struct {
    const char* name;
    int (*run)(int argc, char* argv[]);
  } commands[] = {{"sectors", run_sectors_subcommand},
                  {"append", run_append_subcommand},
                  {"check", run_check_subcommand},
                  {"lock", run_lock_subcommand},
                  {"stall", run_stall_subcommand},
                  {"now", run_now_subcommand},
                  {"call", run_call_subcommand},
                  {"walk", run_walk_subcommand},
                  {"history", run_history_subcommand},
                  {"history-state", run_history_state_subcommand},
                  {"sums", run_sums_subcommand},
                  {"names", run_names_subcommand},
                  {"attributes", run_attributes_subcommand},
                  {"turns", run_turns_subcommand},
                  {"calls", run_calls_subcommand},
                  {"syscalls", run_syscalls_subcommand},
                  {"runs", run_runs_subcommand},
                  {"race", run_race_subcommand},
                  {"listing", run_listing_subcommand}};
  if (argc < 2) {
    fputs(help, stderr);
    return EXIT_USAGE;
  }
  if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
    fputs(help, stdout);
    return 0;
  }
  for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
    if (strcmp(argv[1], commands[i].name) == 0) {
      return commands[i].run(argc - 1, argv + 1);
    }
  }
  die_usage("no such command: %s", argv[1]);
}
