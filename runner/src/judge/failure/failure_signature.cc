// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/failure_signature.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/pattern.h"
#include "console/report_frames.h"
#include "console/syzbot_title.h"
#include "judge/older_results.h"

namespace o2lab {

namespace {

/// Returns the title of the kernel report that failed the case. The result may also contain reports that the
/// case expected or tolerated.
std::string title_of_fatal_kernel_report(const CaseResult& result) {
  if (result.failure != FailureClass::kernel) return {};
  for (const Finding& finding : findings_of(result))
    if (finding.kind == FindingKind::kernel_report) return mask_numbers(finding.seen);
  return {};
}

}  // namespace

std::string syzbot_title_of(const CaseResult& result) {
  for (const Finding& finding : result.messages)
    for (const CaseKernelReport& report : result.kernel_reports)
      if (finding.kind == FindingKind::kernel_report && finding.seen == report.title)
        return syzbot_title(report.text);
  return {};
}

FailureSignature signature_of(const CaseResult& result) {
  FailureSignature out;
  out.failure = name_of(result.failure);
  out.report = title_of_fatal_kernel_report(result);
  for (const Finding& finding : failures_of(result))
    if (FindingId id = id_of(finding); std::ranges::count(out.findings, id) == 0)
      out.findings.push_back(std::move(id));
  std::stable_partition(out.findings.begin(), out.findings.end(),
                        [](const FindingId& id) { return id.kind == FindingKind::kernel_report; });
  if (result.messages.empty()) return out;
  // A failed EXPECT_… is identified by its source location, because the first line of its message is generic
  // or contains values that change between runs.
  const Finding& first = result.messages.front();
  out.text = first.file.empty() ? mask_numbers(first.text) : first.place();
  // Only the file name of a script is compared, because the copy in a reproducer bundle is in a different
  // directory.
  if (first.file.ends_with(".sh")) out.text.erase(0, first.file.rfind('/') + 1);
  return out;
}

bool matches_failure_signature(const FailureSignature& seen, const FailureSignature& sought) {
  if (!seen.findings.empty() && !sought.findings.empty()) {
    const FindingId& main = sought.findings.front();
    return std::ranges::any_of(seen.findings, [&](const FindingId& id) {
      return id.kind == main.kind && id.place == main.place && (id.what == main.what || main.what.empty());
    });
  }
  if (seen.failure != sought.failure) return false;
  if (!seen.report.empty() || !sought.report.empty()) return seen.report == sought.report;
  return seen.text == sought.text;
}

FailureSignature match_by_source_location_only(FailureSignature signature) {
  for (FindingId& id : signature.findings)
    if (id.kind == FindingKind::check && !id.place.empty()) id.what.clear();
  return signature;
}

std::string signature_text(const FailureSignature& signature) {
  return fmt::format("{}: {}", signature.failure,
                     signature.report.empty() ? signature.text : signature.report);
}

void to_json(nlohmann::json& out, const FailureSignature& signature) {
  out = {{"class", signature.failure}, {"text", signature.text}, {"report", signature.report}};
  if (!signature.findings.empty()) out["findings"] = signature.findings;
}

void from_json(const nlohmann::json& in, FailureSignature& signature) {
  signature = {in.at("class").get<std::string>(), in.value("text", ""), in.value("report", ""),
               in.value("findings", std::vector<FindingId>{})};
}

std::string ReportFingerprint::trace() const {
  std::string out;
  for (const std::string& frame : frames) out += (out.empty() ? "" : " < ") + frame;
  return out;
}

ReportFingerprint fingerprint_of(const CaseKernelReport& report) {
  // Mask small numbers (nodes, pids, CPUs) as well: the same report may come from any of them.
  static const Pattern number(R"(\b[0-9]+\b)");
  return {number.replace_all(mask_numbers(report.title), "#"),
          significant_frames(report.text, ReportFingerprint::max_frames)};
}

bool is_same_report(const ReportFingerprint& one, const ReportFingerprint& other) {
  const size_t both = std::min(one.frames.size(), other.frames.size());
  return one.title == other.title &&
         std::equal(one.frames.begin(), one.frames.begin() + static_cast<std::ptrdiff_t>(both),
                    other.frames.begin());
}

}  // namespace o2lab
