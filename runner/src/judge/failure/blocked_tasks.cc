// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/blocked_tasks.h"

#include <algorithm>
#include <map>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "console/report_frames.h"

namespace o2lab {

std::vector<TaskStack> parse_task_stacks(const std::string& text, int node) {
  std::vector<TaskStack> out;
  bool is_in_task = false;
  for (const std::string& line : split_lines(text)) {
    if (line.starts_with("== ")) {
      const std::vector<std::string> words = split_words(line);
      is_in_task = words.size() > 3 && words[1] == "task" && !contains(words[3], "o2hb");
      if (is_in_task) out.push_back({node, trimmed(words[3], "()")});
    } else if (is_in_task) {
      if (std::string function = function_name_of_symbol(line.substr(line.find(' ') + 1)); !function.empty())
        out.back().frames.push_back(std::move(function));
    }
  }
  std::erase_if(out, [](const TaskStack& task) { return task.frames.empty(); });
  return out;
}

std::set<std::string> functions_of_hang(const std::vector<TaskStack>& tasks) {
  static const Pattern lock_manager("^[_g]?dlm"), file_system("^(_?ocfs2|gfs2)");
  std::map<int, std::set<std::string>> by_rank;
  for (const TaskStack& task : tasks) {
    const auto function = std::ranges::find_if(task.frames, [](const std::string& frame) {
      return lock_manager.find_first(frame) || file_system.find_first(frame);
    });
    if (function == task.frames.end() || *function == "dlm_recovery_thread" || *function == "dlm_recoverd")
      continue;
    by_rank[task.name.starts_with("dlm_reco")    ? 0
            : lock_manager.find_first(*function) ? 1
                                                 : 2]
        .insert(*function);
  }
  return by_rank.empty() ? std::set<std::string>() : by_rank.begin()->second;
}

}  // namespace o2lab
