// SPDX-License-Identifier: GPL-2.0-or-later
#include "probe.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "files.h"
#include "log.h"
#include "mlog.h"

#define TRACING "/sys/kernel/tracing"
#define PROBE TRACING "/events/o2cb/o2cb_mlog"
#define MESSAGES TRACING "/events/printk/console"

void install_mlog_kprobe(void) {
  const int has_tracepoints = access(TRACING "/events/o2cb/o2hb_node_event", F_OK) == 0;
  const int has_probe = access(PROBE, F_OK) == 0;
  if (has_tracepoints && has_probe) {
    write_kernel_attribute(MESSAGES "/enable", "0");
    write_kernel_attribute(PROBE "/enable", "0");
    write_kernel_attribute(TRACING "/kprobe_events", "-:o2cb/o2cb_mlog");
  }
  if (has_tracepoints || has_probe) {
    return;
  }
  if (write_kernel_attribute(TRACING "/kprobe_events", mlog_probe) != 0 ||
      write_kernel_attribute(PROBE "/filter", mlog_filter) != 0 ||
      write_kernel_attribute(MESSAGES "/filter", idle_message_filter) != 0 ||
      write_kernel_attribute(MESSAGES "/enable", "1") != 0) {
    log_message(
        "this kernel has no o2cb tracepoints, and the kprobe that replaces them cannot be installed (it needs CONFIG_KPROBE_EVENTS): %s",
        strerror(errno));
  }
}
