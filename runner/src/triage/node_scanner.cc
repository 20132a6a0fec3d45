// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/node_scanner.h"

#include <algorithm>
#include <cctype>

#include "base/valid_text.h"
#include "console/report_frames.h"
#include "console/report_rules.h"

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

LogEntry with_text(const LogEntry& place, std::string_view text) {
  return {to_truncated_line(text, kMaxEntryBytes), place.file, place.line, place.time};
}

}  // namespace

void NodeScanner::feed(const std::string& file, const LogLine& line) {
  if (line.message.starts_with("Linux version ") && !line.time.empty()) end_boot();
  current_.text = line.message;
  current_.file = file;
  current_.line = line.number;
  current_.time = line.time;
  if (!line.is_from_program) feed_kernel_message(line);
  matcher_.feed(SignatureIndex::kLines, current_.text, current_);
  if (const auto fence = fences_.on_message(current_.text))
    summary_.fences.add(*fence, with_text(current_, *fence));
}

void NodeScanner::feed_kernel_message(const LogLine& line) {
  modernize_kernel_message(current_.text);
  if (const std::optional<LoggedKernel> kernel = kernel_named_in(current_.text)) note_kernel(*kernel);
  follow_stack(line.message.starts_with("[<0>]"));
  const bool is_report = single_line_report_of(current_.text).has_value();
  if (!is_report) note_error();
  feed_parser(line.caller, is_report);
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

/// The format is "(comm,pid,cpu):function:line ERROR: text".
void NodeScanner::note_error() {
  std::string_view text = current_.text;
  if (!text.starts_with('(') || !contains(text, "):") || !contains(text, " ERROR: ")) return;
  text = text.substr(text.find("):") + 2, kMaxEntryBytes);
  summary_.errors.add(std::string(text.substr(0, text.find(':'))), with_text(current_, text));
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

void NodeScanner::feed_parser(const std::string& caller, bool is_single_line_report) {
  const std::string& text = current_.text;
  const bool is_headline = headline_kind(text).has_value();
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

void NodeScanner::on_report(const KernelReport& report) {
  const auto& [number, time] = parsed_lines_.at(report.first_line);
  LogEntry entry = with_text({"", current_.file, number, time}, report.title);
  if (const auto fence = fences_.on_report(report))
    summary_.fences.add(fence->substr(0, kMaxEntryBytes), with_text(entry, *fence));
  if (!is_fault(report.kind) && report.kind != ReportKind::oom_kill) return;
  if (is_dlm_srcu_false_positive(report.text) || contains(report.text, kDlmMemcpyFalsePositive))
    entry.text += " (a known false positive)";
  summary_.reports.add(report_key(report), entry);
  matcher_.begin(SignatureIndex::kReport);
  for (const std::string& line : split_lines(report.text))
    matcher_.feed(SignatureIndex::kReport, parse_console_line(line).body, entry);
}

void NodeScanner::end_boot() {
  end_parser();
  for (const SignatureMatch& match : matcher_.take_matches()) {
    const auto is_same = [&](const SignatureMatch& one) {
      return one.signature == match.signature && one.release == release_;
    };
    if (std::ranges::none_of(summary_.matches, is_same))
      summary_.matches.push_back(
          {match.signature, with_text(match.evidence, trimmed(match.evidence.text)), release_});
  }
  release_.clear();
  fences_ = {};
  is_in_waiting_stack_ = false;
}

}  // namespace o2lab
