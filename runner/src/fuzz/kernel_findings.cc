// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/kernel_findings.h"

#include <fmt/ranges.h>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "console/kernel_report.h"
#include "console/report_frames.h"

namespace o2lab {

namespace {

/// Returns a text such as "fs/jbd2/transaction.c:334, ocfs2_start_trans, ocfs2_reflink_xattr_in_block".
std::string place_and_callers_of(const CaseKernelReport& report) {
  constexpr size_t kSearchedFrames = 20, kCallers = 2, kHeadBytes = 600;
  static const Pattern place(R"([\w/-]+\.[ch]:[0-9]+)"), of_file_system("ocfs2|gfs2|dlm|^o2");
  const std::vector<std::string> frames = significant_frames(report.text, kSearchedFrames);
  std::vector<std::string> out;
  for (const std::string& frame : frames)
    if (of_file_system.find_first(frame)) out.push_back(frame);
  if (out.empty()) out = frames;
  out.resize(std::min(out.size(), kCallers));
  if (const auto match = place.find_first(report.text.substr(0, kHeadBytes)))
    out.insert(out.begin(), match->groups[0]);
  return fmt::format("{}", fmt::join(out, ", "));
}

FuzzFinding finding_of_report(const CaseKernelReport& report) {
  static const Pattern number(R"(\b(0x)?[0-9][0-9a-f]*\b|\(device \w+\):? ?)"), other(R"([^A-Za-z0-9_]+)");
  const std::string name = other.replace_all(number.replace_all(report.title.substr(0, 400), ""), "-");
  FuzzFinding out{"kernel-" + trimmed(name.substr(0, 100), "-"),
                  fmt::format("node {}: {}\n", report.node, report.title)};
  if (report.kind == name_of(ReportKind::lockdep)) {
    out.origin = report.title;  // it names the locks, which many callers take
  } else if (report.kind != name_of(ReportKind::hung_task) && !is_file_system_error(report)) {
    // The stack of a hung task is left out, because the task may only be the victim of a deadlock.
    out.origin = place_and_callers_of(report);
    // The known bugs are matched against the start of the details, which ends before most call traces.
    if (!out.origin.empty()) out.detail += fmt::format("origin: {}\n", out.origin);
  }
  out.detail += report.text;
  return out;
}

}  // namespace

bool is_file_system_error(const CaseKernelReport& report) {
  return report.kind == name_of(ReportKind::ocfs2_error);
}

std::optional<FuzzFinding> first_kernel_finding(std::span<const CaseKernelReport> reports, size_t first_new,
                                                std::optional<size_t> first_after_disk_fault) {
  for (size_t index = first_new; index < reports.size(); ++index)
    if (!is_file_system_error(reports[index]) || index < first_after_disk_fault.value_or(reports.size()))
      return finding_of_report(reports[index]);
  return std::nullopt;
}

}  // namespace o2lab
