// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/fuzz_text.h"

#include <fmt/format.h>

#include "base/text/count_text.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

void write_fuzz_finding(SummaryText& out, const PatchFuzzFinding& one, const char* subject) {
  using enum PatchFuzzFinding::State;
  out.add_paragraph(one.state == regression
                        ? "It breaks a program that the fuzzer has found:"
                        : fmt::format("Inconclusive: the fuzzer has found this with {}:", subject));
  out.add_quote(one.text);
  if (one.state == not_compared)
    return out.add_paragraph("It has not been repeated on the baseline, which may have this bug too.");
  const auto& [without, with] = one.rates;
  out.add_paragraph(one.state == masked_on_base
                        ? "The baseline may have this bug too, hidden by another failure of the program."
                        : fmt::format("Repeated, it failed {} of {} times with {}, {} of {} without.",
                                      with.failed, with.ran, subject, without.failed, without.ran));
  out.add_list(fmt::format("The program, from findings/{}/steps.sh:", one.name), split_lines(one.program));
}

}  // namespace

const PatchFuzzFinding* write_fuzz_verdict(SummaryText& out, const PatchFuzzResult& result,
                                           const char* subject) {
  if (result.count(PatchFuzzFinding::State::also_on_base) < result.findings.size()) {
    write_fuzz_finding(out, result.findings.front(), subject);
    return &result.findings.front();
  }
  if (result.failure.empty()) {
    out.add_paragraph("Inconclusive: the fuzzer has run no program.");
  } else {
    out.add_paragraph("Inconclusive: the fuzzer did not finish:");
    out.add_quote(result.failure);
  }
  return nullptr;
}

void write_fuzz_summary(SummaryText& out, const PatchFuzzResult& result, const char* subject,
                        const PatchFuzzFinding* in_verdict) {
  using enum PatchFuzzFinding::State;
  std::vector<std::string> entries;
  for (const PatchFuzzFinding& one : result.findings)
    if (&one != in_verdict && one.state != also_on_base && one.state != not_compared)
      entries.push_back((one.state == regression ? "broken: " : "inconclusive: ") + one.text);
  std::string summary =
      fmt::format("The fuzzer ran {} on {} in {:.0f} s{}.",
                  format_count_with_noun(static_cast<size_t>(result.programs), "program"), result.file_system,
                  result.seconds, result.is_clean() ? " and found nothing new" : "");
  if (const size_t count = result.count(also_on_base); count > 0)
    summary += fmt::format(" The baseline has {} of its findings too.", count);
  if (const size_t count = result.count(not_compared); count > 0)
    summary += fmt::format(" Not tried on the baseline: {}.", format_count_with_noun(count, "finding"));
  size_t skipped = 0;
  for (const auto& [bug, count] : result.skipped) skipped += static_cast<size_t>(count);
  if (skipped > 0)
    summary += fmt::format(" It skipped {} that resembled a known bug or an earlier finding.",
                           format_count_with_noun(skipped, "failure"));
  if (result.steered_programs > 0)
    summary += fmt::format(" {} omitted operations that crash or hang the kernel.",
                           format_count_with_noun(static_cast<size_t>(result.steered_programs), "program"));
  if (!entries.empty()) return out.add_list(fmt::format("{} Seen only with {}:", summary, subject), entries);
  out.request_blank_line();
  out.add_paragraph(summary);
}

}  // namespace o2lab
