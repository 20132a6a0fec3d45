// SPDX-License-Identifier: GPL-2.0-or-later
// Passes the messages of one node to the parsers, and collects their results.
#pragma once

#include "console/kernel_report.h"
#include "triage/blocked_tasks.h"
#include "triage/event_recorder.h"
#include "triage/log_line.h"
#include "triage/message_reader.h"
#include "triage/signature_matcher.h"

namespace o2lab {

class NodeScanner {
 public:
  NodeScanner(const std::string& name, const SignatureIndex& index) : matcher_(index) {
    summary_.name = name;
  }
  NodeScanner(const NodeScanner&) = delete;
  NodeScanner& operator=(const NodeScanner&) = delete;

  void feed(const std::string& file, const LogLine& line);
  /// Completes the summary at the end of a boot or of a file. Later lines do not combine with earlier ones.
  void end_boot();
  const NodeSummary& summary() const { return summary_; }

 private:
  bool feed_kernel_message(const LogLine& line);
  void note_kernel(const LoggedKernel& kernel);
  void follow_clock(const std::string& time);
  void record(const MessageMeaning& message, const LogEntry& place);
  void end_section();
  void follow_stack(bool is_from_proc);
  void feed_parser(const std::string& caller, bool is_headline, bool is_single_line_report);
  void end_parser();
  void on_report(KernelReport report);

  NodeSummary summary_;
  LogEntry current_;
  std::string release_;
  SignatureMatcher matcher_;
  ClusterMessageReader messages_;
  LogEventRecorder events_{summary_};
  BlockedTaskReader tasks_{[this](const LogEntry& task) { record({LogTopic::blocked, task.text}, task); }};
  std::string last_time_;
  double uptime_ = 0;
  bool is_in_waiting_stack_ = false;

  /// Exists only around reports, because a parser keeps state for every caller that it has seen.
  std::optional<KernelReportParser> parser_;
  std::vector<std::pair<uint64_t, std::string>> parsed_lines_;  ///< the number and time of each
  size_t parsed_bytes_ = 0, lines_since_report_ = 0;
};

}  // namespace o2lab
