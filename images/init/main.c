// SPDX-License-Identifier: GPL-2.0-or-later
/* /sbin/o2lab-init is PID 1 of every node. It is linked statically and runs no shell, because its run time
 * adds to every boot. Dropbear is started as early as possible, so that it loads while init sets up the
 * rest. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmdline.h"
#include "device_nodes.h"
#include "disks.h"
#include "files.h"
#include "fwcfg.h"
#include "log.h"
#include "mounts.h"
#include "net.h"
#include "power.h"
#include "probe.h"
#include "ready.h"
#include "sshd.h"
#include "supervise.h"
#include "trace.h"
#include "uevents.h"
#include "wake.h"

#define SSHD_TIMEOUT_MS 30000

/* Returns 0, or -1 if the modules are unavailable. */
static int set_up_modules(void) {
  const int mounted = mount_modules();
  make_device_nodes();
  make_loop_devices();
  return mounted;
}

static void log_sshd_timeout(void) {
  log_message("not ready: the SSH server is not listening on port 22 after %d s; see /run/sshd.log",
              SSHD_TIMEOUT_MS / 1000);
}

/* Completes the boot of a node that the runner has saved as a base checkpoint. Such a node boots with an
 * empty modules disk and without SCSI disks, and gets both when it is restored. */
static void attach_disks_after_restore(int intercepted, int uevents) {
  wait_for_first_restore(intercepted);
  const double start_time = uptime_seconds();
  if (rebind_modules_disk() != 0 || set_up_modules() != 0) {
    log_message("not ready: cannot attach the modules disk after the checkpoint restore");
    return;
  }
  scan_scsi_hosts();
  if (wait_for_sshd_and_disks(-1, uevents, SSHD_TIMEOUT_MS) == 0) {
    log_ready_after_restore(start_time);
  } else {
    log_sshd_timeout();
  }
}

static void boot(void) {
  install_crash_handlers();
  umask(022);
  mount_overlay_root();
  mount_early_filesystems();
  install_fwcfg_files();
  int uevents = open_uevents();
  int sshd_watch = watch_sshd_pid_file();
  pid_t sshd = start_sshd();

  char cmdline[4096];
  struct boot_args args;
  read_text("/proc/cmdline", cmdline, sizeof(cmdline));
  if (parse_cmdline(cmdline, &args) != 0) {
    log_message("malformed o2lab.* parameter on the kernel command line: %s", cmdline);
  }
  set_up_network(&args);
  mount_remaining_filesystems();
  const int intercepted = is_modules_disk_empty() ? intercept_first_restore() : -1;
  if (intercepted < 0) {
    set_up_modules();
    scan_disks();
  }
  start_trace_stream();
  if (args.loglevel > 0) {
    char level[12];
    snprintf(level, sizeof(level), "%d", args.loglevel);
    write_kernel_attribute("/proc/sys/kernel/printk", level);
  }
  int ready = wait_for_sshd_and_disks(sshd_watch, uevents, SSHD_TIMEOUT_MS);
  close(sshd_watch);
  if (ready == 0) {
    log_message("ready node=%d boot=%.3f", args.node, uptime_seconds());
  } else {
    log_sshd_timeout();
  }
  if (intercepted >= 0) {
    attach_disks_after_restore(intercepted, uevents);
  }
  run_supervisor_loop(sshd, uevents);
}

static int usage(FILE* out, int status) {
  fputs(
      "usage: o2lab-init --links   create the symlink /dev/<serial> for each shared disk\n"
      "       o2lab-init --probe   install a kprobe that replaces the o2cb tracepoints if the kernel lacks them\n"
      "As PID 1, this program boots an o2lab node. As poweroff, reboot or halt [-f] [-n], it shuts the node down.\n",
      out);
  return status;
}

int main(int argc, char* argv[]) {
  if (getpid() == 1) {
    boot();
  }
  int status = run_power_command(argc, argv);
  if (status >= 0) {
    return status;
  }
  if (argc == 2 && strcmp(argv[1], "--links") == 0) {
    scan_disks();
    return link_disks_by_serial() > 0 ? 0 : 1;
  }
  if (argc == 2 && strcmp(argv[1], "--probe") == 0) {
    install_mlog_kprobe();
    return 0;
  }
  if (argc == 2 && strcmp(argv[1], "--help") == 0) {
    return usage(stdout, 0);
  }
  return usage(stderr, 2);
}
