// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/bug_folder.h"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <sstream>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "kernel/build_record.h"
#include "kernel/kernel_ref.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

std::string toml_quoted(const std::string& text) {
  std::ostringstream out;
  out << toml::value<std::string>(to_valid_utf8(text));
  return out.str();
}

std::string title_of_finding(const FuzzFinding& finding) {
  return to_truncated_line(first_line(finding.text()));
}

std::string steps_script(const FuzzBug& bug) {
  const FuzzVolume& volume = bug.shrunk.program.volume;
  return fmt::format(R"(#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: this program does not end with {}
# Nodes: {}
# Volumes: 2
# Ready: configured
{}# Selection: nightly
fuzz_program <<'EOF'
{}EOF
)",
                     bug.shrunk.finding.symptom, std::max(volume.nodes, 2),
                     volume.is_ocfs2() ? "" : fmt::format("# Fs: {}\n", volume.file_system),
                     text_of(bug.shrunk.program));
}

std::string verdict_regex_of(const FuzzFinding& finding) {
  std::string verdict = regex_for_literal(finding.symptom) + ":";
  // The lab reports a kernel message itself too, by its title.
  if (const std::string line = first_line(finding.detail); finding.symptom.starts_with("kernel-"))
    verdict += "|" + regex_for_literal(line.substr(line.find(": ") + 2, 40));
  return verdict;
}

std::string bug_toml_of(const std::string& id, const BugFolder& bug, const KernelBuild& kernel) {
  const KernelRef name(kernel.flavour);
  return fmt::format(
      R"(# SPDX-License-Identifier: GPL-2.0-or-later
title = {}
source = ["found by o2lab {}"]
case = "Bug.{}"
kernels = [{}]

[symptom]
verdict = {}

# Add a [good] kernel once there is a fix.
[bad]
{}
[expect]
rate = {}
one_run = "30 s"
{})",
      toml_quoted(bug.title), bug.command, camel_case(id),
      toml_quoted(name.is_debian()   ? name.name()
                  : name.is_binary() ? "debian"
                                     : build_record_of(kernel).flavour.value_or(name.base().name())),
      toml_quoted(bug.verdict_regex),
      name.has_variant() ? fmt::format("series_end = {}\n", toml_quoted(name.variant())) : "",
      bug.is_reproducible ? "1.0" : "0.1",
      bug.other_case.empty() ? ""
                             : fmt::format("\n[[also]]\ncases = [{}]\nverdict = {}\n",
                                           toml_quoted(bug.other_case), toml_quoted(bug.verdict_regex)));
}

std::string mail_report(const FuzzBug& bug, const KernelBuild& kernel, const std::string& reference) {
  const FuzzProgram& program = bug.shrunk.program;
  std::string out = fmt::format(
      "Subject: [BUG] {}: {}\n\nRandom file system calls in o2lab have found this on Linux {} ({}):\n\n{}\n"
      "Status: {}.\n\nThe disk was filled with 0x6f before mkfs. A file is opened with O_RDWR | O_CREAT on first\n"
      "use and stays open. The reproducer is:\n\n{}",
      program.volume.file_system, bug.name, kernel.release, describe(kernel),
      indented_lines(bug.shrunk.finding.text()), status_of(bug, reference), indented_lines(text_of(program)));
  if (!bug.trace.empty())
    out += "\nThe calls and their results, with data as COUNT*BYTE:\n\n" + indented_lines(bug.trace);
  return out;
}

}  // namespace

std::string indented_lines(const std::string& text) {
  std::string out;
  for (const std::string& line : split_lines(text)) out += "    " + line + "\n";
  return out;
}

std::string options_for_fuzz_script(const std::string& accel, const CaseSpec& spec) {
  const std::string out = AccelAndClock{accel}.command_suffix();
  return spec.requirements.cpus == 0 ? out : fmt::format("{} --cpus {}", out, spec.requirements.cpus);
}

std::string status_of(const FuzzBug& bug, const std::string& reference) {
  const size_t length = bug.shrunk.program.operations.size();
  std::string out = format_count_with_noun(length, "operation");
  if (bug.is_confirmed)
    out += *bug.is_confirmed ? ", confirmed on new nodes" : ", did not fail again on new nodes";
  if (bug.fails_on_reference)
    out += fmt::format(", {} on {}", *bug.fails_on_reference ? "also" : "not", reference);
  return out;
}

void write_bug_folder(const fs::path& dir, const FuzzBug& bug, const KernelBuild& kernel,
                      const std::string& reference) {
  const FuzzFinding& finding = bug.shrunk.finding;
  write_bug_folder(dir,
                   {"fuzz", title_of_finding(finding), verdict_regex_of(finding), bug.is_confirmed != false,
                    steps_script(bug), mail_report(bug, kernel, reference), "", bug.run_options},
                   kernel);
}

void write_bug_folder(const fs::path& dir, const BugFolder& bug, const KernelBuild& kernel) {
  std::error_code ignored;  // write_file() reports a missing directory
  fs::create_directories(dir, ignored);
  write_file(dir / "steps.sh", bug.script);
  write_file(dir / "bug.toml", bug_toml_of(dir.filename(), bug, kernel));
  write_file(dir / "report.txt",
             to_valid_utf8(bug.report) + "\nTo repeat it: o2lab run steps.sh" + bug.run_options + "\n");
}

}  // namespace o2lab
