// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the call scripts of calls/: lists of system calls with their expected results (calls/README.md). Each
// node makes all its calls in one process, because starting a process costs as much as a hundred calls.
#pragma once

#include <mutex>

#include "base/fd.h"
#include "base/files/paths.h"
#include "fs/call_conditions.h"
#include "fs/call_expectation.h"
#include "fs/program_volume.h"
#include "stack/file_systems.h"

namespace o2lab {

/// Needs a case with ForFuzzing().
class CallScript {
 public:
  explicit CallScript(Lab& lab) : lab_(lab) {}

  /// Runs the file calls/NAME.calls, and checks each of its volumes with fsck.
  void run(const std::string& name) {
    run_file(name);
    finish_volume();
  }

 private:
  struct Call {
    size_t line;
    std::string text;
    std::vector<std::string> expected;
  };
  struct Executor {
    std::vector<std::string> results;
    std::unique_ptr<RemoteProcess> process;  // declared last, because its thread uses the results
  };

  void run_file(const std::string& name) {
    file_ = name + ".calls";
    lines_ = lines_for_file_system(file_, read_file(repository_root() / "cases/fs/calls" / file_),
                                   file_system_of(lab_.topology()));
    run_lines(0, lines_.size());
    flush();
  }

  [[noreturn]] void refuse(size_t line, const std::string& reason) const {
    fail(ErrorKind::input, "{}:{}: {}", file_, line + 1, reason);
  }

  static std::string joined(std::span<const std::string> words) {
    return fmt::format("{}", fmt::join(words, " "));
  }

  /// Returns the words of a line with the values of its variables.
  std::vector<std::string> words_at(size_t line) const {
    std::string text = lines_[line];
    for (size_t at = 0; (at = text.find('$', at)) != std::string::npos;) {
      const size_t end = std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1), text.size());
      const auto variable = variables_.find(text.substr(at + 1, end - at - 1));
      if (variable == variables_.end()) refuse(line, text.substr(at, end - at) + " has no value");
      text.replace(at, end - at, variable->second);
    }
    return split_words(text);
  }

  /// Returns the line of the `else` or `end` that closes the block after `start`.
  size_t end_of_block(size_t start) const {
    for (size_t line = start + 1, depth = 1; line < lines_.size(); ++line) {
      const std::string& text = lines_[line];
      if (text.starts_with("for ") || text.starts_with("unless ")) ++depth;
      if ((text == "end" && --depth == 0) || (text == "else" && depth == 1)) return line;
    }
    refuse(start, "this block has no end");
  }

  void run_lines(size_t first, size_t end) {
    for (size_t line = first; line < end; ++line) {
      const std::vector<std::string> words = words_at(line);
      if (words.empty()) continue;
      if (words[0] == "for")
        line = run_loop(line, words);
      else if (words[0] == "unless")
        line = run_unless(line, words);
      else
        words[0].starts_with("node") ? add_calls(line, words) : run_directive(line, words);
    }
  }

  /// `condition` is "BUG..." or "BUG... for VALUE in PATTERN...".
  bool omits_block(size_t line, const std::string& condition) {
    const std::vector<std::string> words = split_words(condition);
    const auto limit = std::ranges::find(words, "for");
    if (limit != words.end()) {
      if (words.end() - limit < 4 || limit[2] != "in") refuse(line, "expected: BUG for VALUE in PATTERN...");
      const auto matches = [&](const std::string& pattern) { return wildcard_matches(pattern, limit[1]); };
      if (std::none_of(limit + 3, words.end(), matches)) return false;
    }
    std::string step = fmt::format("{}:{}", file_, line + 1);
    if (!loop_items_.empty()) step += fmt::format(" ({})", fmt::join(loop_items_, ", "));
    return std::any_of(words.begin(), limit,
                       [&](const std::string& bug) { return avoid_bug_of_file_system(lab_, bug, step); });
  }

  /// Returns the last line of the block, as run_loop() does.
  size_t run_unless(size_t line, const std::vector<std::string>& words) {
    const size_t middle = end_of_block(line);
    const size_t end = lines_[middle] == "else" ? end_of_block(middle) : middle;
    const bool is_omitted =
        std::ranges::any_of(split_at(joined(std::span(words).subspan(1)), '|'),
                            [&](const std::string& one) { return omits_block(line, one); });
    is_omitted ? run_lines(middle + 1, end) : run_lines(line + 1, middle);
    return end;
  }

  size_t run_loop(size_t line, const std::vector<std::string>& words) {
    const size_t end = end_of_block(line);
    const auto in = std::ranges::find(words, "in");
    const std::span<const std::string> names(words.begin() + 1, in);
    if (names.empty() || words.end() - in < 2) refuse(line, "expected: for NAME... in VALUES | VALUES...");
    for (const std::string& item : split_at(joined({in + 1, words.end()}), '|')) {
      const std::vector<std::string> values = split_words(item);
      if (values.size() < names.size()) refuse(line, "too few values in" + item);
      for (size_t i = 0; i < names.size(); ++i)
        variables_[names[i]] = i + 1 < names.size() ? values[i] : joined(std::span(values).subspan(i));
      loop_items_.push_back(joined(values));
      run_lines(line + 1, end);
      loop_items_.pop_back();
    }
    return end;
  }

  void run_directive(size_t line, const std::vector<std::string>& words) {
    flush();
    const std::string rest = joined(std::span(words).subspan(1));
    if (words[0] == "volume") return start_volume(rest);
    if (!volume_) refuse(line, "expected a line such as: volume nodes=2");
    if (words[0] == "step") {
      lab_.step(step_ = rest);
      const std::string dir = variables_["dir"] = fmt::format("{}/{}", ProgramVolume::path(), ++steps_);
      add_calls(line, {"node1", "mkdir", dir, "0"});
      add_calls(line, {"node1", "chmod", dir, "0777"});
      add_calls(line, {"nodes", "enter", dir});
    } else if (words[0] == "power-cut") {
      add_calls(line, {"nodes", "enter", "/"});
      flush();
      volume_->cut_power();
      add_calls(line, {"nodes", "enter", variables_["dir"]});
    } else if (words[0] == "fail" && words.size() == 5) {
      fail_requests(line, words);
    } else if (words[0] == "include") {
      const std::pair outer(file_, lines_);
      run_file(rest);
      std::tie(file_, lines_) = outer;
    } else if (words[0] == "delay-writes") {
      faults_.push_back(
          lab_.fault_disk(lab_.nodes(), disk_delay(100ms).writes().of_volume(kFuzzDisk)).may_miss());
    } else if (words[0] == "kill") {
      volume_->kill(node_number(line, rest));
      executors_.erase(node_number(line, rest));
    } else if (words[0] == "remount" || words[0] == "mount") {
      if (words[0] == "remount") {
        prepare_unmount(line);
        add_calls(line, {rest, "umount", ProgramVolume::path()});
      }
      flush();
      volume_->mount(node_number(line, rest));
      add_calls(line, {rest, "enter", variables_["dir"]});
    } else if (words[0] == "heal") {
      faults_.clear();
    } else if (words[0] == "check-for-leaks") {
      checks_for_leaks_ = true;
    } else {
      refuse(line, "no such command: see cases/fs/calls/README.md");
    }
  }

  void fail_requests(size_t line, const std::vector<std::string>& words) {
    const int node = node_number(line, words[1]);
    const auto offset = parse_call_sum(words[3]);
    const auto length = parse_call_sum(words[4]);
    if (!offset || !length) refuse(line, "expected: fail NODE reads|writes OFFSET LENGTH");
    lab_.record().expect_io_errors(node);
    DiskPath& path = lab_.cluster().path(node, kFuzzDisk);
    const int rule = path.set({.action = DiskRule::Action::eio,
                               .reads = words[2] == "reads",
                               .writes = words[2] != "reads",
                               .offset = static_cast<uint64_t>(*offset),
                               .length = static_cast<uint64_t>(*length)},
                              "a range");
    faults_.emplace_back([&path, rule] { path.clear(rule); });
  }

  void start_volume(const std::string& format) {
    finish_volume();
    lab_.step("volume " + format);
    volume_.emplace(lab_, format);
    variables_["mnt"] = ProgramVolume::path();
    variables_["dev"] = o2cb_script::device(kFuzzDisk);
  }

  /// With this bug, an unmount can wait for as long as another node caches a deleted inode.
  void prepare_unmount(size_t line) {
    if (volume_->nodes() > 1 &&
        volume_->avoids("gfs2-umount-hangs-after-unlink", "an unmount beside cached inodes"))
      add_calls(line, {"nodes", "put", "/proc/sys/vm/drop_caches", "2"});
  }

  void finish_volume() {
    if (!volume_) return;
    add_calls(lines_.size() - 1, {"nodes", "enter", "/"});
    prepare_unmount(lines_.size() - 1);
    flush();
    std::exchange(checks_for_leaks_, false) ? volume_->check_and_remove_all() : volume_->unmount_and_check();
    volume_.reset();
  }

  int node_number(size_t line, const std::string& word) const {
    const int node = word.starts_with("node") ? parse_number<int>(word.substr(4)).value_or(0) : 0;
    if (!volume_ || node < 1 || node > volume_->nodes()) refuse(line, word + " has no volume");
    return node;
  }

  void add_calls(size_t line, const std::vector<std::string>& words) {
    const auto arrow = std::ranges::find(words, "->");
    const bool retries = words.size() > 1 && words[1] == "eventually";
    const Call call{line,
                    joined({words.begin() + (retries ? 2 : 1), arrow}),
                    {arrow == words.end() ? arrow : arrow + 1, words.end()}};
    if (call.text.empty() || contains(call.text, "->") || contains(call.text, " > "))
      refuse(line, "expected: NODE CALL -> RESULT");
    const bool on_all = volume_ && words[0] == "nodes";
    for (int node = on_all ? 1 : node_number(line, words[0]), last = on_all ? volume_->nodes() : node;
         node <= last; ++node) {
      if (node != batch_node_ || retries) flush();
      batch_node_ = node;
      if (retries)
        judge(call, wait_for_expected(call));
      else
        batch_.push_back(call);
      // Later lines need the captured values.
      if (contains(joined(call.expected), "=>")) flush();
    }
  }

  /// Returns the last result, also at the time limit. A further call could miss a state that does not last.
  std::string wait_for_expected(const Call& call) {
    std::string result;
    const TimePoint give_up_at = Clock::now() + 60s;
    lab_.hub().wait(
        call.text, Deadline::at(give_up_at + kBatchLimit),
        [&] {
          result = execute({call}).at(0);
          return PredicateResult{
              CallResult(result).unmet(call.expected, variables_).empty() || Clock::now() > give_up_at,
              result};
        },
        500ms, WaitHub::Ask::polled);
    return result;
  }

  void judge(const Call& call, const std::string& result) {
    if (const auto unmet = CallResult(result).unmet(call.expected, variables_); !unmet.empty())
      lab_.fail_with_data_corruption(fmt::format("{}:{}: {}: node{} {}: expected {}, got: {}", file_,
                                                 call.line + 1, step_, batch_node_, call.text, joined(unmet),
                                                 shorten(result, 300)));
  }

  void flush() {
    const std::vector<Call> batch = std::exchange(batch_, {});
    if (batch.empty()) return;
    const std::vector<std::string> results = execute(batch);
    for (size_t i = 0; i < batch.size(); ++i) judge(batch[i], results[i]);
  }

  std::vector<std::string> execute(const std::vector<Call>& batch) {
    Executor& executor = executors_[batch_node_];
    if (!executor.process)
      executor.process =
          lab_.node(batch_node_).start("exec o2work syscalls", [this, &executor](const StampedLine& line) {
            {
              const std::lock_guard lock(mutex_);
              executor.results.push_back(line.text);
            }
            lab_.hub().notify();
          });
    std::string input;
    for (const Call& call : batch) input += call.text + "\n";
    executor.process->write(input + "\n");
    const std::string what = fmt::format("node{} to run {}:{}-{}", batch_node_, file_, batch.front().line + 1,
                                         batch.back().line + 1);
    lab_.hub().wait(
        what, Deadline::in(kBatchLimit),
        [&] {
          if (!executor.process->running()) {
            const CommandResult end = executor.process->wait(Deadline::in(10s));
            fail(ErrorKind::check, "waiting for {}: o2work ended with {}: {}", what, end.status_text(),
                 shorten(end.err));
          }
          const std::lock_guard lock(mutex_);
          return PredicateResult{executor.results.size() == batch.size(), "a call does not return"};
        },
        1s);
    const std::lock_guard lock(mutex_);
    return std::exchange(executor.results, {});
  }

  static constexpr Duration kBatchLimit = 180s;

  Lab& lab_;
  std::string file_, step_;
  std::vector<std::string> lines_;
  CallVariables variables_;
  std::vector<std::string> loop_items_;  ///< the current values of each enclosing loop
  std::optional<ProgramVolume> volume_;
  bool checks_for_leaks_ = false;
  int steps_ = 0;
  std::deque<Undo> faults_;
  std::vector<Call> batch_;  ///< consecutive calls of one node, which are sent together
  int batch_node_ = 0;
  std::mutex mutex_;
  std::map<int, Executor> executors_;
};

}  // namespace o2lab
