// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab new-case` writes a new case from a template that already runs and passes.
#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "cli/command.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

struct NewCaseOptions {
  std::vector<std::string> names;  ///< the NAME argument; the parser ensures exactly one
  bool as_script = false;
};

constexpr const char* kCppCaseTemplate = R"(// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {{
namespace {{

// Two nodes share one volume on /mnt. See caseapi/lab.h for the methods of `lab`.
LAB_CASE(Case, {0}, Nodes(2), Guards("data written on one node can be read on the other")) {{
  lab.node(1).sh("echo hello >/mnt/file");
  EXPECT_EQ(lab.node(2).sh("cat /mnt/file"), "hello\n");
}}

}}  // namespace
}}  // namespace o2lab
)";

constexpr const char* kScriptCaseTemplate = R"(#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: data written on one node can be read on the other
# Nodes: 2
# Clock: auto
node1 'echo hello >/mnt/file'
expect hello node2 cat /mnt/file
)";

// Returns an existing case file with the same name as `file`, or an empty path. In a checkout, the lab's own
// C++ case files are in the subdirectories of cases/, so these are searched too.
fs::path find_conflicting_case_file(const fs::path& file) {
  std::error_code ignored;
  const auto is_present = [&](const fs::path& path) { return fs::exists(fs::symlink_status(path, ignored)); };
  if (is_present(file)) return file;
  if (is_installed() || file.extension() != ".cc") return {};
  for (const fs::directory_entry& entry : fs::directory_iterator(file.parent_path(), ignored))
    if (is_present(entry.path() / file.filename())) return entry.path() / file.filename();
  return {};
}

}  // namespace

static int run_new_case(const NewCaseOptions& options) {
  const std::string& name = options.names.front();
  require_valid_name("new-case", name);
  const fs::path dir = folder_for_new_cases(repository_root());
  const fs::path file = dir / (name + (options.as_script ? ".sh" : ".cc"));
  if (const fs::path existing = find_conflicting_case_file(file); !existing.empty())
    fail(ErrorKind::input, "{}: already exists: choose another name", existing.native());
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  write_file(
      file,
      fmt::format(fmt::runtime(options.as_script ? kScriptCaseTemplate : kCppCaseTemplate), camel_case(name)),
      options.as_script ? 0755 : 0644);
  const fs::path guide = fs::weakly_canonical(repository_root() / "lab/docs/writing-cases.md");
  fmt::print("{}\nnext: {}{} run {}.{}\nmore: {}\n", file.native(),
             options.as_script || is_installed() ? "" : "make runner && ", invoked_program_name(),
             options.as_script ? "Script" : "Case", camel_case(name), guide.native());
  return 0;
}

int new_case_command(Args& args) {
  NewCaseOptions options;
  args.add("NAME", options.names, "Name of the case file: lower-case letters, digits and dashes")
      .required()
      .value_count(1, 1);
  args.add_flag("--script", options.as_script, "Write the bash script cases/NAME.sh instead of a C++ file");
  if (!args.parse()) return 0;
  return run_new_case(options);
}

}  // namespace o2lab
