// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/missing_programs.h"

#include <gtest/gtest.h>

#include "base/process/process.h"

namespace o2lab::missing_programs_test {

/// Runs a command in dash, as a node does, and returns the missing programs whose failure it does not handle.
std::string unhandled_in(const std::string& command) {
  MissingProgramScanner scanner;
  const std::string output =
      run_program({"env", "LC_ALL=C", "dash", "-c", missing_program_check(command) + command},
                  Deadline::in(60s))
          .out;
  for (const char& byte : output) scanner.add_output({&byte, 1}, true);
  std::string names;
  for (const MissingProgramScanner::Program& program : scanner.missing_programs(command, ""))
    if (!program.is_handled) names += program.name;
  return names;
}

TEST(MissingPrograms, AreFoundWhateverTheExitStatus) {
  for (const char* command :
       {"nosuch -a; true", "nosuch | cat", "sh nosuch; true", "bash nosuch; true",
        "timeout -s KILL 5 nosuch /usr/bin/ 2>&- &", "nosuch && true; true", "echo $(nosuch)",
        "nosuch 2>/dev/null; true", "cd / && setsid nosuch >/dev/null 2>&1 &", "timeout 5 nosuch; true",
        "env A=1 nosuch; true", "bash -c 'nosuch; true'", "p=nosuch; $p; true", "{ nosuch; true; } || true",
        "for i in 1 2; do nosuch; done 2>/dev/null; true", "if true; then nosuch; fi; true",
        "echo a | xargs nosuch; true"})
    EXPECT_EQ(unhandled_in(command), "nosuch") << command;
}

TEST(MissingPrograms, MayBeHandledOrNeverCalled) {
  for (const char* command :
       {"nosuch || true", "nosuch 2>/dev/null || echo nosuch", "if nosuch; then :; fi", "nosuch; echo $?",
        "a=$(nosuch) || a=1", "sh -c 'nosuch || true'", "command -v nosuch && nosuch 2>&1",
        "true || nosuch 2>&1", "[ a = b ] && nosuch 2>&1", "if false; then nosuch 2>&1; fi",
        "f() { :; }; f 2>&1", "cat /nosuch; true", "type nosuch; true", "cat </nosuch; true",
        "bash -c 'cat </nosuch'; true", "timeout -s KILL 5 true 2>&1", "cat 2>&1 <<E\nnosuch\nE"})
    EXPECT_EQ(unhandled_in(command), "") << command;
}

}  // namespace o2lab::missing_programs_test
