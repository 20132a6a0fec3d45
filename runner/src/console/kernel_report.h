// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises kernel reports (WARN, BUG, Oops, lockdep, KASAN and others) and node state changes in the
// console log.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "console/console_line.h"

namespace o2lab {

/// The type of a console line or block of lines. Each comment names the kernel file that prints it.
enum class ReportKind {
  // Faults of the kernel.
  warning,       ///< WARN(), list and object debugging, refcount_t: kernel/panic.c __warn
  bug,           ///< BUG(), and any "BUG: …" line that no more specific kind covers
  oops,          ///< page fault, NULL, general protection, …: arch/x86/mm/fault.c, traps.c
  lockdep,       ///< kernel/locking/lockdep.c, suspicious RCU usage included
  atomic_sleep,  ///< sleeping or scheduling where it is not allowed: kernel/sched/core.c
  kasan,         ///< mm/kasan/report.c, KFENCE included
  ubsan,         ///< lib/ubsan.c
  memory_leak,   ///< mm/kmemleak.c
  hung_task,     ///< kernel/hung_task.c
  soft_lockup,   ///< kernel/watchdog.c, workqueue lockups included
  hard_lockup,   ///< kernel/watchdog_hld.c
  rcu_stall,     ///< kernel/rcu/tree_stall.h
  panic,         ///< kernel/panic.c
  ocfs2_error,   ///< file system or journal error: fs/ocfs2/super.c, fs/ocfs2/journal.c, fs/jbd2, fs/gfs2
  // State changes of a node.
  ocfs2_fence,         ///< the node fences itself: fs/ocfs2/cluster/quorum.c o2quo_fence_self
  o2hb_write_timeout,  ///< fs/ocfs2/cluster/heartbeat.c o2hb_write_timeout
  quorum_decision,     ///< fs/ocfs2/cluster/quorum.c o2quo_make_decision, whether it fences or not
  /// the node's own configfs heartbeat link was removed while a volume was mounted, so the node will fence
  /// itself
  own_link_removed,
  oom_kill,      ///< mm/oom_kill.c
  boot,          ///< "Linux version …": a kernel starts
  init_started,  ///< the kernel has started init and printed "Run … as init process"
  ready,         ///< the guest's init has finished and printed "o2lab: ready node=N …"
  lost_lines,    ///< the kernel dropped lines of this console: kernel/printk/printk.c
  power_down,    ///< the kernel powers the node off: kernel/reboot.c
  restart,       ///< the kernel reboots the node: kernel/reboot.c
};

const char* name_of(ReportKind kind);
/// Returns true for the kinds that show a kernel fault. Such a report on any node fails the case immediately.
bool is_fault(ReportKind kind);

struct KernelReport {
  ReportKind kind = ReportKind::warning;
  std::string title;        ///< a title that is the same in every run: "WARNING in o2net_…"
  std::string after;        ///< for a panic: the title of the fault that directly preceded it, if any
  std::string text;         ///< the lines of the block as received, with prefixes
  TimePoint at;             ///< when the first line arrived at the host
  uint64_t first_line = 0;  ///< index of the first line in the console log, from 0
  uint64_t last_line = 0;
  bool complete = true;  ///< false if the node died or fell silent before the end of the report
  bool fatal = false;    ///< the node stops running after this report
};

/// Finds the reports in the lines of one console. Used by one thread at a time.
///
/// Time stamps, levels and callers (PRINTK_TIME, PRINTK_CALLER) are optional. After the first line with a
/// time stamp, only such lines count as kernel messages. Blocks of several callers may interleave; without
/// callers, a new block ends the previous one.
class KernelReportParser {
 public:
  using Callback = std::function<void(const KernelReport&)>;

  /// `on_report` is called once for each report, when the report is finished.
  explicit KernelReportParser(Callback on_report) : on_report_(std::move(on_report)) {}

  /// Parses the next line, given without its newline.
  void feed(std::string_view text, TimePoint at);
  /// Finishes the multi-line reports that have received no line for 500 ms.
  void flush(TimePoint now);
  /// Finishes all unfinished reports. Call it when the console has closed.
  void finish();

 private:
  struct Block {
    KernelReport report;
    std::vector<std::string> bodies;
    TimePoint last;
    /// the report's main part has ended; only trailing lines, such as registers and stack frames, are still
    /// added
    bool tail = false;
  };
  /// A "cut here" or "=====" line and the lines after it, kept until a headline shows the kind of report.
  struct Prelude {
    std::vector<std::string> texts;
    std::vector<std::string> bodies;
    TimePoint at;
    uint64_t first_line = 0;
  };
  struct Stream {  ///< the parser state for one printk caller
    std::optional<Block> block;
    std::optional<Prelude> prelude;
  };

  void handle_line(Stream& stream, const ConsoleLine& line, std::string_view text, TimePoint at);
  void begin_report(Stream& stream, ReportKind kind, const ConsoleLine& line, std::string_view text,
                    TimePoint at);
  void append_to_report(Stream& stream, const ConsoleLine& line, std::string_view text, TimePoint at);
  void end_report(Stream& stream, bool complete);
  void end_all_reports(bool complete);
  void emit_single_line_report(ReportKind kind, const std::string& title, std::string_view text,
                               TimePoint at);
  void buffer_line_before_headline(Stream& stream, const ConsoleLine& line, std::string_view text,
                                   TimePoint at);

  const Callback on_report_;
  std::map<std::string, Stream> streams_by_caller_;
  bool seen_timestamp_ = false;
  uint64_t line_index_ = 0;
  std::string last_fault_title_;  ///< title of the latest fault report; last_fault_line_ is its last line
  uint64_t last_fault_line_ = 0;
};

}  // namespace o2lab
