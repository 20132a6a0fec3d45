// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/tested_tree.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/files/installed.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "kernel/source_commit.h"

namespace o2lab {

namespace {

constexpr const char *kBranchFile = "branch", *kUntestedBranchFile = "untested-branch";

std::string first_line_of_file(const fs::path& file) {
  return first_line(read_file_or_empty(file));
}

/// The rest of a URL may have a password.
std::string last_component_of(const std::string& path) {
  const std::string text = trimmed(path, "/");
  return text.substr(text.find_last_of("/:@") + 1);
}

bool is_built_from_source_of_row(Configuration row) {
  if (!row.variables.contains("KERNEL_SRC")) return false;
  std::erase_if(row.variables, [](const auto& variable) { return variable.first != "KERNEL_SRC"; });
  return unused_variable_warnings_of(row).empty();
}

std::string commit_of_row(const Night& night, const Configuration& row) {
  if (fs::exists(night.dir_of(row) / "source.json")) return text_in_source_record(night, row, "commit");
  const std::vector<std::string> error = lines_of_file(night.dir_of(row) / "compile-error");
  return error.size() > 1 ? error[1] : "";
}

}  // namespace

std::string text_in_source_record(const Night& night, const Configuration& row, const char* key) {
  const nlohmann::json source = try_parse_json(read_file_or_empty(night.dir_of(row) / "source.json"));
  return source.is_object() ? source.value(key, "") : "";
}

void record_requested_branch(const Night& night) {
  const std::string& git = night.options.git;
  if (git.empty()) return;
  const size_t end_of_url = std::min(git.find('#'), git.size());
  const std::string name = last_component_of(git.substr(0, end_of_url)) + git.substr(end_of_url);
  write_lines(night.dir / kBranchFile, {name});
  const auto tests_branch = [](const Configuration& row) {
    return !row.has_own_source && is_built_from_source_of_row(row);
  };
  // A table may give its main configuration another kernel on purpose.
  const Configuration& main = night.table.front();
  const bool is_replaced = !night.options.kernel.empty() && !main.has_own_source && !tests_branch(main);
  if (is_replaced || std::ranges::none_of(night.table, tests_branch))
    write_lines(night.dir / kUntestedBranchFile, {name});
}

std::string untested_branch_of(const Night& night) {
  return first_line_of_file(night.dir / kUntestedBranchFile);
}

std::vector<std::string> unused_request_warnings_of(const Night& night, const Configuration& row) {
  const std::string branch = first_line_of_file(night.dir / kBranchFile);
  if (branch.empty() || row.has_own_source || is_built_from_source_of_row(row))
    return unused_variable_warnings_of(row);
  Configuration others = row;
  others.variables.erase("KERNEL_SRC");
  return concatenated({{fmt::format("--git {} does not apply to the kernel {}: use the kernel lab", branch,
                                    kernel_name_for_users(row.kernel()))},
                       unused_variable_warnings_of(others)});
}

std::string tested_tree_text(const Night& night) {
  const Configuration& main = night.table.front();
  const std::string branch = first_line_of_file(night.dir / kBranchFile), commit = commit_of_row(night, main);
  const bool has_source = is_built_from_source_of_row(main);
  std::string tree = first_line_of_file(night.dir_of(main) / "built");
  if (has_source && !branch.empty() && !main.has_own_source)
    tree = branch;
  else if (contains(main.kernel(), "/"))
    tree = last_component_of(main.kernel());
  else if (has_source && contains(main.source(), "/"))
    tree = last_component_of(main.source());
  else
    return tree.empty() ? kernel_name_for_users(main.kernel()) : tree;
  return trimmed(
      fmt::format("{} {:.12}{}", tree, commit, commit.ends_with(kDirtySuffix) ? kDirtySuffix : ""));
}

}  // namespace o2lab
