// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/node_scanner.h"

#include <algorithm>
#include <cctype>

#include "base/text/valid_text.h"
#include "console/report_frames.h"
#include "console/report_rules.h"
#include "triage/error_message.h"

namespace o2lab {

namespace {

constexpr size_t kMaxKernelsPerNode = 32;
constexpr size_t kMaxEntryBytes = 300;
constexpr size_t kParserRestartBytes = 128 << 10;
/// Excerpts, and the reports of older kernels, have no end marker.
constexpr size_t kMaxLinesWithoutFrame = 60;

/// Errors of a file system that differ only in block or inode numbers count as one.
std::string report_key(const KernelReport& report) {
  std::string key = report.title.substr(0, kMaxEntryBytes);
  if (report.kind == ReportKind::ocfs2_error || report.kind == ReportKind::oom_kill)
    std::erase_if(key, [](unsigned char c) { return std::isdigit(c) != 0; });
  return key;
}

/// Older kernels print no RIP for a hard lockup. Their stack has the NMI handler up to <<EOE>>, and then the
/// code that was stuck.
std::string title_without_nmi_handler(const KernelReport& report) {
  const size_t marker = report.text.find("<EOE>");
  if (report.kind != ReportKind::hard_lockup || marker == std::string::npos ||
      report.text.find("RIP: 0010:") < marker)
    return report.title;
  std::vector<std::string> bodies = {"Watchdog detected hard LOCKUP", "Call Trace:"};
  for (const std::string& line : split_lines(report.text.substr(marker))) {
    const std::string_view body = parse_console_line(line).body;
    // The first frame of each stack shares its line with markers such as <IRQ>.
    if (!contains(body, "_spin_lock")) bodies.emplace_back(body.substr(body.rfind('>') + 1));
  }
  return kernel_report_title(report.kind, bodies, 0);
}

LogEntry with_text(const LogEntry& place, std::string_view text) {
  return {to_truncated_line(text, kMaxEntryBytes), place.file, place.line, place.time};
}

}  // namespace

void NodeScanner::feed(const std::string& file, const LogLine& line) {
  const bool is_boot = line.message.starts_with("Linux version ") && !line.time.empty();
  if (is_boot) end_boot();
  follow_clock(line.time);
  current_.text = line.message;
  current_.file = file;
  current_.line = line.number;
  current_.time = line.time;
  if (is_boot) record({LogTopic::system, "this node has booted"}, current_);
  const bool is_report = !line.is_from_program && feed_kernel_message(line);
  const std::string& text = current_.text;
  matcher_.feed(SignatureIndex::kLines, text, current_);
  if (is_stack_line(text)) return;
  if (is_from_cluster_daemon(text) && summary_.peer_numbers.size() < kMaxLogHosts)
    if (const auto peer = node_name_and_number_in(text)) summary_.peer_numbers.insert(*peer);
  std::optional<MessageMeaning> message = messages_.read(text);
  if (message) {
    message->moment = shared_moment_in(text, summary_.name, message->step);
    record(*message, current_);
    if (!summary_.number) summary_.number = own_node_number_in(text);
  }
  if (is_report || (message && !text.starts_with('('))) return;
  if (const std::optional<ClusterErrorMessage> error = cluster_error_in(text))
    summary_.errors.add(error->key, with_text(current_, error->text));
  else if (mentions_kernel_report(text) && !text.starts_with("Subject:") && !text.starts_with("---[ end "))
    summary_.unread.add("", with_text(current_, text));
}

/// A quiet console shows no banner, but its uptime starts again. Messages of two CPUs can be slightly out of
/// order.
void NodeScanner::follow_clock(const std::string& time) {
  if (time.empty()) return;
  if (const std::optional<double> uptime = parse_number<double>(time); uptime && contains(time, ".")) {
    if (*uptime < uptime_ - 5 && *uptime < 1e9) {
      end_section();
    }
    uptime_ = *uptime;
  }
  last_time_ = time;
}

void NodeScanner::record(const MessageMeaning& message, const LogEntry& place) {
  const LogEntry entry = with_text(place, message.text);
  if (message.topic == LogTopic::fence || message.topic == LogTopic::death)
    summary_.fences.add(entry.text, entry);
  events_.add(message, entry);
}

/// Returns true if the line starts a kernel report.
bool NodeScanner::feed_kernel_message(const LogLine& line) {
  modernize_kernel_message(current_.text);
  if (const std::optional<LoggedKernel> kernel = kernel_named_in(current_.text)) note_kernel(*kernel);
  // Older kernels show the addresses in /proc/PID/stack. A stack outside a report and without times is from
  // there.
  const bool is_from_proc = line.message.starts_with("[<0>]");
  follow_stack(is_from_proc);
  tasks_.feed(current_, is_from_proc || (line.message.starts_with("[<") && line.time.empty() && !parser_));
  const bool is_single_line = single_line_report_of(current_.text).has_value();
  const bool is_headline = headline_kind(current_.text).has_value();
  feed_parser(line.caller, is_headline, is_single_line);
  return is_single_line || is_headline || current_.text.starts_with("INFO: task ");
}

void NodeScanner::note_kernel(const LoggedKernel& kernel) {
  const auto known = std::ranges::find_if(summary_.kernels, [&](const LoggedKernel& one) {
    return one == kernel ||
           (one.release == kernel.release && (one.debian_version.empty() || kernel.debian_version.empty()));
  });
  if (known == summary_.kernels.end()) {
    if (summary_.kernels.size() == kMaxKernelsPerNode) return;
    summary_.kernels.push_back(kernel);
  } else if (known->debian_version.empty()) {
    *known = kernel;
  }
  release_ = kernel.release;
}

/// /proc/PID/stack omits the frames of the scheduler.
void NodeScanner::follow_stack(bool is_from_proc) {
  const std::string_view text = current_.text;
  if (!is_stack_line(text)) {
    // The registers of a page fault are printed in the middle of a stack.
    is_in_waiting_stack_ =
        is_in_waiting_stack_ && text != "Call Trace:" && is_report_trailer_line(ReportKind::warning, text);
    return;
  }
  const std::string function = function_name_of_symbol(text.substr(1));
  if (function == "schedule" || function == "schedule_timeout" || (is_from_proc && !is_in_waiting_stack_)) {
    is_in_waiting_stack_ = true;
    matcher_.begin(SignatureIndex::kBlocked);
  }
  if (is_in_waiting_stack_) matcher_.feed(SignatureIndex::kBlocked, text, current_);
}

void NodeScanner::feed_parser(const std::string& caller, bool is_headline, bool is_single_line_report) {
  const std::string& text = current_.text;
  const bool may_start_report = is_headline || is_single_line_report || may_precede_headline(text);
  lines_since_report_ = may_start_report || is_stack_line(text) ? 0 : lines_since_report_ + 1;
  const bool is_between_reports =
      may_start_report && !is_single_line_report && !continues_block(ReportKind::bug, text);
  if (lines_since_report_ > kMaxLinesWithoutFrame ||
      parsed_bytes_ > kParserRestartBytes * (is_between_reports ? 1 : 2))
    end_parser();
  if (!parser_ && !may_start_report) return;
  if (!parser_) parser_.emplace([this](const KernelReport& report) { on_report(report); });
  // The time stamp marks the line as a message of the kernel.
  const std::string stamped = "[0.000000]" + (caller.empty() ? " " : "[" + caller + "] ") + text;
  parsed_lines_.emplace_back(current_.line, current_.time);
  parsed_bytes_ += stamped.size() + current_.time.size();
  parser_->feed(stamped, {});
}

void NodeScanner::end_parser() {
  if (parser_) parser_->finish();
  parser_.reset();
  parsed_lines_.clear();
  parsed_bytes_ = 0;
}

void NodeScanner::on_report(KernelReport report) {
  // Older kernels report a hard lockup as the message of a WARN.
  if (report.title == "WARNING in watchdog_overflow_callback" &&
      headline_kind(current_.text) == ReportKind::hard_lockup)
    return;
  report.title = title_without_nmi_handler(report);
  const auto& [number, time] = parsed_lines_.at(report.first_line);
  LogEntry entry = with_text({"", current_.file, number, time}, report.title);
  if (!is_fault(report.kind) && report.kind != ReportKind::oom_kill) return;
  if (is_dlm_srcu_false_positive(report.text) || contains(report.text, kDlmMemcpyFalsePositive))
    entry.text += " (a known false positive)";
  summary_.reports.add(report_key(report), entry);
  if (report.kind != ReportKind::hung_task) record({LogTopic::report, entry.text, report_key(report)}, entry);
  matcher_.begin(SignatureIndex::kReport);
  for (const std::string& line : split_lines(report.text))
    matcher_.feed(SignatureIndex::kReport, parse_console_line(line).body, entry);
}

void NodeScanner::end_section() {
  end_parser();
  tasks_.finish();
  events_.end_section(last_time_);
  messages_ = {};
  last_time_.clear();
  uptime_ = 0;
}

void NodeScanner::end_boot() {
  end_section();
  for (const SignatureMatch& match : matcher_.take_matches()) {
    const auto is_same = [&](const SignatureMatch& one) {
      return one.signature == match.signature && one.release == release_;
    };
    if (std::ranges::none_of(summary_.matches, is_same))
      summary_.matches.push_back(
          {match.signature, with_text(match.evidence, trimmed(match.evidence.text)), release_});
  }
  release_.clear();
  is_in_waiting_stack_ = false;
}

}  // namespace o2lab
