// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab new-case: writes a case that runs as it is.
#include <fmt/format.h>

#include "base/error.h"
#include "base/installed.h"
#include "cli/command.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

struct NewCaseOptions {
  std::vector<std::string> names;  ///< one
  bool as_script = false;
};

constexpr const char* kNewCase = R"(// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {{
namespace {{

// Two nodes with one volume on /mnt. What `lab` offers: caseapi/lab.h
LAB_CASE(Case, {0}, Nodes(2), Guards("what one node has written, the other reads")) {{
  lab.node(1).sh("echo hello >/mnt/file");
  EXPECT_EQ(lab.node(2).sh("cat /mnt/file"), "hello\n");
}}

}}  // namespace
}}  // namespace o2lab
)";

constexpr const char* kNewScript = R"(#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: what one node has written, the other reads
# Nodes: 2
node1 'echo hello >/mnt/file'
expect hello node2 cat /mnt/file
)";

}  // namespace

static int run_new_case(const NewCaseOptions& options) {
  const std::string& name = options.names.front();
  require_new_name("new-case", name);
  const fs::path dir = folder_for_new_cases(repository_root());
  const fs::path file = dir / (name + (options.as_script ? ".sh" : ".cc"));
  std::error_code error;
  if (fs::exists(fs::symlink_status(file, error)))
    fail(ErrorKind::input, "{}: is there already", file.native());
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  write_file(file, fmt::format(fmt::runtime(options.as_script ? kNewScript : kNewCase), camel_case(name)),
             options.as_script ? 0755 : 0644);
  const fs::path guide = fs::weakly_canonical(repository_root() / "cases/README.md");
  fmt::print("{}\nnext: {}{} run {}.{}\nmore: {}\n", file.native(),
             options.as_script || is_installed() ? "" : "make runner && ", typed_program(),
             options.as_script ? "Script" : "Case", camel_case(name), guide.native());
  return 0;
}

int new_case_command(Args& args) {
  NewCaseOptions options;
  args.add("NAME", options.names, "Small letters, digits and dashes").required().takes(1, 1);
  args.flag("--script", options.as_script, "Write cases/NAME.sh instead, a bash script");
  if (!args.parse()) return 0;
  return run_new_case(options);
}

}  // namespace o2lab
