// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab new-bug: creates the directory for a reported bug from a template.
#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/user_text.h"
#include "cli/command.h"
#include "reproducer/reproducer_file.h"
#include "script/reproducer_case.h"
#include "script/script_case.h"

namespace o2lab {

namespace {

struct NewBugOptions {
  std::vector<std::string> ids;  ///< the ID argument; the parser ensures exactly one
  std::string script;            ///< a bash script with the steps of the report
  std::string reproducer;        ///< a C or syz program; without this or `script`, a C++ case is created
};

constexpr const char* kBugTomlTemplate = R"(# SPDX-License-Identifier: GPL-2.0-or-later
# One line: what goes wrong for whom.
title = "TODO"
# Where the bug was reported and fixed: mailing list, commit, CVE.
source = ["TODO"]
# The case that reproduces the bug: case.cc, steps.sh or repro.c in this directory, or an existing case.
case = "Bug.@CASE@"
# Kernels on which it reproduces; the first is the default. debian, debian-6.1 and debian-7.3 are Debian's
# unpatched kernels. stock, lab, debug and kasan have the lab's fixes and membership patches, which may hide it.
kernels = ["debian"]
# If later Linux versions do not have the bug, the newest version that does: linux = "6.1"

# Set at least one of these regular expressions (ECMAScript). `console` must match a line on any node's console,
# `verdict` a line of the case's failure messages. A failure that matches neither is not this bug.
[symptom]
# console = "BUG: unable to handle"
verdict = "TODO"

# The kernel with the bug and the kernel without it. Each is the kernel named above plus patches of this directory,
# such as a fix or the revert of one. Start with an empty [bad], which is the unpatched kernel. The source is in
# ~/.cache/o2lab/kernel/src; patches are for `patch -p1` there, within fs/ocfs2.
[bad]
# patches = ["without-fix.patch"]
# Only for stock, lab, debug and kasan:
# series_end = "01"     # the fixes and the series up to this part; "none": no patch; default: all
# without = ["0001"]    # fixes of kernel-config/fixes to leave out

# [good]
# patches = ["fix.patch"]

# The fraction of runs that reproduce the bug on the bad kernel, and how long one run takes without KVM.
[expect]
rate = 1.0
one_run = "60 s"
)";

constexpr const char* kBugCaseTemplate = R"(// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

// This case must pass on a kernel without the bug, because nightly runs include it. See caseapi/lab.h for `lab`.
LAB_CASE(Bug, @CASE@, Nightly(), Nodes(3),
         Guards("TODO: what is broken for users when this case fails")) {
  FAIL() << "TODO: the steps of the report";
}

}  // namespace
}  // namespace o2lab
)";

std::string with_case_name(std::string text, const std::string& name) {
  constexpr std::string_view mark = "@CASE@";
  for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark))
    text.replace(at, mark.size(), name);
  return text;
}

/// Copies the files that the script uses from its directory, and reports each file that cannot be copied.
void copy_script_files(const fs::path& script, std::string_view steps, const fs::path& dir) {
  for (const ScriptFile& used : files_used_by_case_file(script, steps)) {
    std::error_code error;
    if (fs::equivalent(script.parent_path() / used.name, dir / used.name, error)) continue;
    error.clear();
    if (used.skip_reason.empty()) {
      fs::create_directories((dir / used.name).parent_path(), error);
      fs::copy_file(script.parent_path() / used.name, dir / used.name, error);
    }
    if (used.skip_reason.empty() && !error)
      fmt::print("{}\n", (dir / used.name).native());
    else
      fmt::print(stderr, "o2lab: {}: not copied, although the script uses it: {}\n", used.name,
                 error ? error.message() : used.skip_reason);
  }
}

}  // namespace

static int run_new_bug(const NewBugOptions& options) {
  const std::string& id = options.ids.front();
  require_valid_name("new-bug", id);
  const fs::path dir = folder_for_new_cases(repository_root()) / "bugs" / id;
  if (fs::exists(dir)) fail(ErrorKind::input, "{}: already exists: choose another ID", dir.native());
  // Invalid input is reported before anything is written.
  const fs::path source = options.script.empty() ? options.reproducer : options.script;
  std::string name = "case.cc", text = with_case_name(kBugCaseTemplate, camel_case(id));
  if (!options.script.empty()) {
    load_script(source);
    name = "steps.sh";
  } else if (!options.reproducer.empty()) {
    if (!is_reproducer(source))
      fail(ErrorKind::input, "--from-c {}: the name of the file must end in .c or .syz", source.native());
    load_reproducer(source);
    if (!is_syz_program(source)) require_runnable_reproducer(source);
    name = stored_reproducer_name(source);
  }
  if (!source.empty()) text = read_user_text_file(source);
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  write_file(dir / "bug.toml", with_case_name(kBugTomlTemplate, camel_case(id)));
  write_file(dir / name, text, options.script.empty() ? 0644 : 0755);
  if (!source.empty()) copy_script_files(source, text, dir);
  fmt::print(
      "{0}/bug.toml\n{0}/{2}\nFill in each TODO, then run: {3}{4} repro {1}\n"
      "After adding a fix to [good]: {4} repro {1} --baseline\n",
      dir.native(), id, name, source.empty() && !is_installed() ? "make runner && " : "",
      invoked_program_name());
  return 0;
}

int new_bug_command(Args& args) {
  NewBugOptions options;
  args.add("ID", options.ids, "Name of the bug's directory: lower-case letters, digits and dashes")
      .required()
      .value_count(1, 1);
  const Args::Option script =
      args.add("--from-script", options.script, "Steps of the report as a bash script: copied to steps.sh")
          .existing_file();
  args.add("--from-c", options.reproducer,
           "A C reproducer, or a program for syz-execprog: copied to repro.c or repro.syz")
      .existing_file()
      .excludes(script);
  if (!args.parse()) return 0;
  return run_new_bug(options);
}

}  // namespace o2lab
