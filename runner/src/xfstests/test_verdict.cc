// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/test_verdict.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/files/sha256.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

/// A rule of `check`. Finding::expected identifies the rule that a finding is about.
struct XfstestRule {
  const char* symptom;
  const char* expected;
};
constexpr XfstestRule kOutputRule{"output", "the golden output"};
constexpr XfstestRule kStatusRule{"status", "the exit status 0"};
constexpr XfstestRule kCoreRule{"core", "no core dump"};
constexpr XfstestRule kMountRule{"mount", "volumes that can be unmounted and mounted"};
constexpr XfstestRule kFsckRule{"fsck", "a consistent scratch volume"};
constexpr XfstestRule kDmesgRule{"dmesg", "a kernel log without warnings"};
constexpr XfstestRule kTimeLimitRule{"timeout", "completion within the time limit"};

std::string without_digits(std::string text) {
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

std::string digest_without_numbers(const std::string& text) {
  constexpr size_t kDigestDigits = 8;
  return sha256_of(without_digits(text)).substr(0, kDigestDigits);
}

/// `identity` distinguishes this violation from other violations of the rule.
Finding violation_of(const XfstestRule& rule, const std::string& text, const std::string& identity) {
  return {.text = to_valid_utf8(text),
          .kind = FindingKind::check,
          .nodes = {1},
          .expected = rule.expected,
          .seen = fmt::format("{}:{}", rule.symptom, digest_without_numbers(identity)),
          .of_data = &rule == &kOutputRule || &rule == &kFsckRule};
}

std::string comparable_output(std::string output) {
  // `check` accepts the backquotes in the messages of old coreutils.
  std::ranges::replace(output, '`', '\'');
  // mkfs.ocfs2 -F prints this line whenever it overwrites a clustered volume.
  const std::string mkfs_warning = "\nWARNING: Cluster check disabled.";
  for (size_t at = 0; (at = output.find(mkfs_warning + "\n", at)) != std::string::npos;)
    output.erase(at, mkfs_warning.size());
  return output;
}

std::string first_difference(const std::string& golden, const std::string& output) {
  const std::vector<std::string> expected = split_lines(golden), seen = split_lines(output);
  const auto [in_expected, in_seen] = std::ranges::mismatch(expected, seen);
  if (in_expected == expected.end() && in_seen == seen.end()) return "the newline at the end differs";
  const auto quoted = [](const auto& line, const std::vector<std::string>& lines) -> std::string {
    return line == lines.end() ? "the end" : "\"" + to_truncated_line(*line) + "\"";
  };
  return fmt::format("line {}: expected {}, got {}", in_expected - expected.begin() + 1,
                     quoted(in_expected, expected), quoted(in_seen, seen));
}

/// Returns the lines that only one of the texts has, or has more often. A further wrong line changes the
/// result even if only a number in it is wrong.
std::string differing_lines(const std::string& golden, const std::string& output) {
  std::map<std::string, int> surplus;
  for (const std::string& line : split_lines(output)) ++surplus[line];
  for (const std::string& line : split_lines(golden)) --surplus[line];
  std::multiset<std::string> lines;
  for (const auto& [line, count] : surplus)
    for (int i = 0; i < std::abs(count); ++i) lines.insert((count > 0 ? "+" : "-") + without_digits(line));
  return fmt::format("{}", fmt::join(lines, "\n"));
}

/// Returns the distinct lines of fsck's output without their decimal and hexadecimal numbers.
std::string distinct_lines_without_numbers(const std::string& damage) {
  std::set<std::string> lines;
  for (const std::string& line : split_lines(damage)) {
    std::vector<std::string> words = split_words(line);
    std::erase_if(words, [](const std::string& word) { return word != without_digits(word); });
    if (!line.starts_with("and ")) lines.insert(fmt::format("{}", fmt::join(words, " ")));
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

/// Returns the kinds of damage in fsck's output, such as "[CLUSTER_ALLOC_BIT]". fsck.gfs2 prints no such
/// codes.
std::string kinds_of_damage(const std::string& damage) {
  std::set<std::string> kinds;
  // The first line starts with the name of the image.
  for (const std::string& line : split_lines(damage))
    if (const size_t start = line.find('['); start != std::string::npos)
      kinds.insert(line.substr(start, line.find(']', start) + 1 - start));
  if (!kinds.empty() && contains(damage, "deleted files keep their space")) kinds.insert("orphans");
  std::string out;
  for (const std::string& kind : kinds) out += kind;
  return out.empty() ? distinct_lines_without_numbers(damage) : out;
}

}  // namespace

XfstestEvidence parse_xfstest_report(const std::vector<std::string>& lines) {
  XfstestEvidence out;
  for (const std::string& line : lines) {
    const size_t space = line.find(' ');
    const std::string key = line.substr(0, space);
    const std::string value = space == std::string::npos ? "" : trimmed(line.substr(space + 1));
    if (key == "status") out.status = parse_number<int>(value);
    if (key == "notrun") out.skip_reason = value.empty() ? "no reason given" : to_valid_utf8(value);
    if (key == "core") out.core_files.push_back(value);
    if (key == "umount" || key == "mount") out.mount_errors.push_back(value);
    out.wants_scratch_check |= line == "scratch";
    out.has_dmesg_warning |= line == "dmesg";
    out.is_complete |= line == "end" && out.status.has_value();
  }
  return out;
}

std::vector<Finding> xfstest_findings(const XfstestEvidence& evidence) {
  std::vector<Finding> out;
  const std::string output = comparable_output(evidence.output);
  if (!evidence.golden_output)
    out.push_back(violation_of(kOutputRule, "the test has no golden output", ""));
  else if (output != *evidence.golden_output)
    out.push_back(violation_of(kOutputRule,
                               "output mismatch: " + first_difference(*evidence.golden_output, output),
                               differing_lines(*evidence.golden_output, output)));
  if (const int status = evidence.status.value_or(-1); status != 0) {
    out.push_back(violation_of(kStatusRule, fmt::format("exit status {}", status), ""));
    out.back().seen = fmt::format("{}:{}", kStatusRule.symptom, status);
  }
  for (const std::string& file : evidence.core_files)
    out.push_back(violation_of(kCoreRule, "a program has dumped core: " + file, ""));
  for (const std::string& error : evidence.mount_errors)
    out.push_back(violation_of(kMountRule, "after the test: " + error, error));
  if (!evidence.scratch_damage.empty())
    out.push_back(violation_of(kFsckRule, "the scratch volume is inconsistent: " + evidence.scratch_damage,
                               kinds_of_damage(evidence.scratch_damage)));
  if (evidence.has_dmesg_warning)
    out.push_back(violation_of(kDmesgRule, "xfstests has found a warning in the kernel log", ""));
  return out;
}

Finding time_limit_finding(Duration limit, const std::string& output) {
  Finding out =
      violation_of(kTimeLimitRule,
                   fmt::format("the test had not ended after {:.0f} s (--timeout); its last line: {}",
                               to_seconds(limit), to_truncated_line(last_line(output))),
                   "");
  out.kind = FindingKind::timeout;
  return out;
}

bool only_exceeded_time_limit(const CaseResult& result) {
  return result.failure == FailureClass::timeout && !result.messages.empty() &&
         result.messages.front().expected == kTimeLimitRule.expected &&
         std::ranges::all_of(result.messages, [](const Finding& one) {
           return one.kind == FindingKind::timeout || one.kind == FindingKind::note;
         });
}

std::vector<std::string> xfstest_symptoms(const CaseResult& result) {
  std::set<std::string> symptoms;
  for (const Finding& finding : result.messages) {
    if (finding.kind == FindingKind::note) continue;
    bool is_of_rule = false;
    for (const XfstestRule& rule :
         {kOutputRule, kStatusRule, kCoreRule, kMountRule, kFsckRule, kDmesgRule, kTimeLimitRule})
      is_of_rule |= finding.expected == rule.expected;
    // The step in which a kernel report arrives differs between runs.
    std::string text = finding.text;
    if (const std::string suffix = step_suffix(finding.step); text.ends_with(suffix))
      text.resize(text.size() - suffix.size());
    symptoms.insert(
        is_of_rule ? finding.seen
                   : fmt::format("{}:{}", finding.audit.empty() ? name_of(finding.kind) : finding.audit,
                                 digest_without_numbers(finding.audit == "fsck_clean" ? kinds_of_damage(text)
                                                                                      : first_line(text))));
  }
  return {symptoms.begin(), symptoms.end()};
}

}  // namespace o2lab
