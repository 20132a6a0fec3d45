// SPDX-License-Identifier: GPL-2.0-or-later
// Runs programs that a case has written on the fuzzer's engine (lab/docs/dev/fuzzer.md), to reach states that
// random programs rarely reach.
#pragma once

#include <cerrno>
#include <deque>

#include "base/process/process.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "bugs/kernel_bugs.h"
#include "disk/debugfs_command.h"
#include "fuzz/lab_target.h"
#include "fuzz/model.h"
#include "fuzz/replay.h"
#include "judge/audits/audit_checks.h"
#include "judge/bug_effects.h"
#include "stack/file_systems.h"

namespace o2lab {

/// Like avoid_known_bug(), but ignores a bug whose reproducer runs on another file system.
inline bool avoid_bug_of_file_system(Lab& lab, const std::string& id, const std::string& step) {
  for (const Bug& bug : possible_bugs_of(lab)) {
    if (bug.id != id) continue;
    const RegisteredCase* reproducer = find_case(bug.case_name);
    return (reproducer == nullptr || reproducer->spec.file_system == lab.spec().file_system) &&
           avoid_known_bug(lab, id, step);
  }
  return false;
}

/// A mounted volume on the second disk of a case with ForFuzzing(). The fuzzer's model checks every result.
/// Unlike in a random program, no call may run out of space or be refused as unsupported.
class ProgramVolume {
 public:
  /// `format` is the first line of a program after "volume ocfs2". Another file system gets its equivalent.
  ProgramVolume(Lab& lab, const std::string& format)
      : lab_(lab), target_(lab), volume_(parse_format(file_system_of(lab.topology()), format)) {
    report(target_.start_volume(volume_));
  }

  static std::string path() { return o2cb_script::mount_point(kFuzzDisk); }
  const fs::path& disk() const { return lab_.cluster().disk(kFuzzDisk).path(); }

  bool avoids(const std::string& bug, const std::string& step) {
    return avoid_bug_of_file_system(lab_, bug, step);
  }
  bool has(const std::string& ability) const { return file_system_of(lab_.topology()).has(ability); }

  /// Excuses the lines of fsck that show the damage of this bug, if the kernel may have the bug.
  void excuse_fsck_lines_of(const std::string& id, bool (*shows_bug)(const std::string& line)) {
    if (std::ranges::count(possible_bugs_of(lab_), id, &Bug::id) == 0) return;
    target_.excuse_fsck_lines([this, id, shows_bug](const std::string& line) {
      if (!shows_bug(line)) return false;
      lab_.record().note_known_bug(id, bug_effect::kExcused);
      return true;
    });
  }

  /// Appends one or more lines to the next program.
  template <class... Args>
  void add(fmt::format_string<Args...> format, Args&&... args) {
    for (const std::string& line : split_lines(fmt::format(format, std::forward<Args>(args)...)))
      operations_.push_back(parse_fuzz_operation(line));
  }

  /// Appends a seek-data and a fiemap, which must both report exactly the clusters that are set in
  /// `has_data`.
  void add_map_check(int node, const std::string& file, const std::vector<bool>& has_data) {
    add("node{0} seek-data {1}\nnode{0} fiemap {1}", node, file);
    expected_maps_.insert(expected_maps_.end(), 2, has_data);
  }

  /// Runs the program in a new directory. The engine adds a check of each file on two nodes.
  void run(const std::string& step) {
    lab_.step(step);
    const FuzzProgram program{volume_, std::exchange(operations_, {})};
    const std::vector<FuzzCall> calls = expand_program(program.operations, volume_, ++programs_);
    std::vector<FuzzCallResult> results;
    std::vector<FuzzFinding> findings = target_.run(calls, results);
    // A retry for a known crash must not discard an earlier wrong result.
    for (const FuzzFinding& finding : judge_trace(calls, results, volume_, false))
      if (std::ranges::count(findings, finding) == 0) findings.push_back(finding);
    std::erase_if(findings,
                  [&](const FuzzFinding& one) { return excuse_known_wrong_time(lab_, program, one); });
    report(findings);
    for (size_t i = 0; i < results.size(); ++i) {
      const FuzzOperation& call = calls[i].operation;
      const int error = results[i].error;
      if (error == ENOSPC || error == EINVAL || error == EOPNOTSUPP || error == E2BIG || error == ERANGE)
        report({failed_call_finding(call, error)});
      if (call.kind == Op::seek_data || call.kind == Op::fiemap) check_map(call, results[i].values);
    }
  }

  /// Unmounts the volume and checks it with fsck. If it has quotas, also checks those, which empties it.
  void unmount_and_check() {
    lab_.step("unmount and check the volume");
    report(target_.finish_volume(true));
  }

  int nodes() const { return volume_.nodes; }
  void mount(int node) { call({.node = node, .kind = Op::mount}); }
  /// Kills the node and boots it again, without mounting the volume.
  void kill(int node) { call({.node = node, .kind = Op::kill}); }

  /// Loses all writes that were not flushed, and mounts the volume again. Needs a volume with one node.
  void cut_power() {
    call({.kind = Op::power_cut, .argument = 100});
    mount(1);
  }

  /// Checks the volume before and after all files are removed. All extent blocks, xattr blocks, directory
  /// indexes and refcount trees must then be free, which fsck.ocfs2 does not check.
  void check_and_remove_all() {
    unmount_and_check();
    mount(1);
    call({.kind = Op::empty_volume});
    lab_.node(1).sh("mkdir " + path() + "/lost+found");
    unmount_and_check();
    if (has("fsck-finds-leaks")) return;
    static const Pattern counts(
        R"(Bitmap Total: (\d+) +Used: (\d+)[\s\S]*Clusters per Group: (\d+) +Bits per Cluster: (\d+))");
    for (int slot = 0; slot < volume_.nodes; ++slot) {
      const std::string text =
          run_program(
              debugfs_command(disk(),
                              fmt::format("debugfs.ocfs2 -n -R 'stat //extent_alloc:{:04}' \"$0\"", slot)),
              Deadline::in_host_time(60s))
              .out;
      const auto match = counts.find_first(text);
      ASSERT_TRUE(match.has_value()) << text;
      const auto number = [&](size_t group) { return std::stoll(match->groups[group]); };
      // The first block of each group is its descriptor.
      if (const int64_t leaked = number(2) - number(1) / (number(3) * number(4)); leaked != 0)
        lab_.fail_with_data_corruption(
            fmt::format("slot {} has {} metadata blocks in use on the empty volume", slot, leaked));
    }
    target_.leave_clean_volume();
  }

 private:
  static FuzzVolume parse_format(const FileSystemTraits& traits, const std::string& format) {
    FuzzVolume out = parse_fuzz_program(fmt::format("volume {} {}", traits.name, format)).volume;
    out.options = traits.mount_options_for(out.features, out.options);
    if (!traits.has("mkfs-features")) out.features.clear();
    return out;
  }

  void call(const FuzzOperation& operation) {
    const FuzzCall one{operation};
    std::vector<FuzzCallResult> results;
    report(target_.run({&one, 1}, results));
    if (results.at(0).error != 0) report({failed_call_finding(operation, results[0].error)});
  }

  /// Ends the case at the first findings, because later steps would only show their consequences.
  void report(const std::vector<FuzzFinding>& findings) {
    if (findings.empty()) return;
    if (std::ranges::all_of(findings,
                            [&](const FuzzFinding& one) { return repeats_failure_of_lab(lab_, one); }))
      throw lab_.record().interrupt_error().value();
    for (const FuzzFinding& finding : findings) lab_.fail_with_data_corruption(finding.text());
    fail(ErrorKind::check, "the remaining steps were not run");
  }

  /// `bounds` has the start and the end of each range of data.
  void check_map(const FuzzOperation& call, const std::vector<int64_t>& bounds) {
    std::vector<bool> expected = std::move(expected_maps_.at(0));
    expected_maps_.pop_front();
    std::vector<bool> seen(expected.size());
    for (size_t i = 0; i + 1 < bounds.size(); i += 2)
      for (int64_t at = bounds[i]; at < bounds[i + 1]; at += volume_.cluster) {
        const auto cluster = static_cast<size_t>(at / volume_.cluster);
        if (cluster >= expected.size() || !expected[cluster])
          report({{"hole-as-data", fmt::format("{}: offset {} is reported as data", text_of(call), at)}});
        seen[cluster] = true;
      }
    if (seen != expected) report({{"data-in-hole", text_of(call) + ": data is reported as a hole"}});
  }

  Lab& lab_;
  LabFuzzTarget target_;
  const FuzzVolume volume_;
  std::vector<FuzzOperation> operations_;
  std::deque<std::vector<bool>> expected_maps_;
  int64_t programs_ = 0;
};

}  // namespace o2lab
