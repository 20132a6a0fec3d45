// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_syntax.h"

#include <gtest/gtest.h>

#include <random>

#include "base/process/process.h"

namespace o2lab {
namespace script_syntax_test {

/// Each of these scripts contains the check `! true`, which should fail the script.
constexpr const char* kNegations[] = {
    "! true\n:",
    "! true",
    ":; ! true; :",
    "for n in 1 2; do ! true; done; :",
    "for n in true false; do ! $n; done",
    "while [[ -z ${n-} ]]; do n=1; ! true; done; :",
    "if :; then ! true; fi; :",
    "if :; then ! true; fi",
    "if false; then :; elif :; then ! true; else :; fi; :",
    "if ! true; then :; else exit 1; fi; :",
    "if\n  ! true\nthen :; else exit 1; fi; :",
    "if ! true; :; then :; else exit 1; fi",
    "until ! true; do exit 1; done; :",
    "case a in b|c) ;; (a) ! true ;; esac; :",
    "case a in a) ! true\nesac",
    "! false && ! true; :",
    "false || ! true; :",
    ": &&\n  ! true\n:",
    "! true || exit 1; :",
    ": && ! true || exit 1; :",
    "! true \\\n  || exit 1\n:",
    "! true 'a || b' # && c\n:",
    "! true | cat; :",
    "! [[ a == a || ( b == c ) ]]; :",
    "! ((1 << 2)); :",
    "time ! true; :",
    "{ ! true; }; :",
    "{ ! true; } >/dev/null || exit 1; :",
    "{ ! true; } | cat; :",
    "! { true; }; :",
    "( ! true ); :",
    "( ! true; : ); :",
    "f() { ! true; }; f; :",
    "function f { if :; then ! true; fi; }; f; :",
    "f ()\n{\n  ! true\n  :\n}\nf",
    "f() { ! true; return; }; f; :",
    "! true; [[ $? == 0 ]]; :",
    "! true; echo '$?'",
    "! true & wait $!",
    "( ! true ) & wait $!",
    "( ! true ) & wait",
    "x=$(! true); :",
    "x=$(! true; :); :",
    ": \"$(! true)\"",
    "cat <<END\n'\nEND\n! true\n:",
    "cat <<-'END' # it's\n\t$(\n\tEND\n! true\n:",
    "a=( 'x' # it's\n y ); : $'\\'' \"${a[0]#\"x\"}\" ${#a} $((1 << 2)); ! true; :",
    ": \"$(case a in a) echo ')' ;; esac)\"; ! true; :",
};

TEST(ScriptSyntax, NegationIsIgnoredExactlyWhereBashIgnoresIt) {
  for (const char* text : kNegations) {
    const ProgramResult bash =
        run_program({"bash", "-e", "-o", "pipefail", "-c", text}, Deadline::in_host_time(30s));
    ASSERT_LE(bash.status.code, 1) << text << "\n" << bash.out;
    EXPECT_EQ(parse_script(text).first_ineffective_negation_line != 0, bash.status.ok()) << text;
  }
}

TEST(ScriptSyntax, OtherExclamationMarksAreNotNegations) {
  for (const char* text :
       {"node1 '\n! true\ntrue'\n:", "cat <<'END'\n! true\n:\nEND\n:", "[ ! -e f ]; [[ ! -e f ]]; :",
        "find . ! -name a; :", "node1 ! test -e f; :", "echo a \\\n! b\n:", "# ! true\n:",
        "[[ a &&\n! -e f ]]\n:", "((\n! 0 ))\n:", "echo ${!a} $!; :", "! ! true; :"})
    EXPECT_EQ(parse_script(text).first_ineffective_negation_line, 0) << text;
  EXPECT_EQ(
      parse_script("cat <<END\n! true\nEND\n: 'a\nb'; ! true\n! true\n:").first_ineffective_negation_line, 5);
}

TEST(ScriptSyntax, AcceptsAnyText) {
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string text;
    for (int piece = 0; piece < 6; ++piece) {
      const std::string_view whole = kNegations[random() % std::size(kNegations)];
      text += whole.substr(random() % whole.size(), 1 + random() % 20);
      if (random() % 8 == 0) text += '`';
    }
    for (const ScriptPipeline& pipeline : parse_script(text).pipelines)
      ASSERT_LE(pipeline.first_line, pipeline.last_line) << text;
  }
  for (const char* open : {"(", "$(", "{ ", "\"${a:-", "f() ", "a=($(", "if "}) {
    std::string deep;
    for (int i = 0; i < 5000; ++i) deep += open;
    EXPECT_EQ(parse_script(deep).first_command_line, 1) << open;
  }
}

}  // namespace script_syntax_test
}  // namespace o2lab
