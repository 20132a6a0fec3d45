// SPDX-License-Identifier: GPL-2.0-or-later
// Property tests for every parser of user-supplied files. Encoding and line endings must not change the
// result, and every error must be one line that names the file. The seeds are fixed; --gtest_random_seed=N
// selects others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "bash/script_syntax.h"
#include "bugs/expected_failures.h"
#include "caseapi/topology_file.h"
#include "cli/plan.h"
#include "cli/schedule_file.h"
#include "cluster/topology.h"
#include "script/script_case.h"
#include "suite/suite_image.h"
#include "suite/suite_report.h"

namespace o2lab {
namespace user_files_test {

using testing::HasSubstr;

std::string with_line_end(const std::string& text, const std::string& end) {
  std::string out;
  for (const char c : text) out += c == '\n' ? end : std::string(1, c);
  return out;
}

std::string utf16(std::string_view text, bool big_endian) {
  std::string out;
  const auto put = [&](uint32_t unit) {
    for (const bool high : {big_endian, !big_endian}) out += static_cast<char>(high ? unit >> 8 : unit);
  };
  put(0xFEFF);
  for (; !text.empty(); text.remove_prefix(decode_first_utf8_char(text).length))
    put(decode_first_utf8_char(text).code);
  return out;
}

std::map<std::string, std::string> encoding_variants(const std::string& text) {
  const std::string dos = with_line_end(text, "\r\n");
  return {{"CR LF", dos},
          {"byte order mark", "\xEF\xBB\xBF" + dos},
          {"UTF-16LE", utf16(dos, false)},
          {"UTF-16BE", utf16(text, true)},
          {"no last line end", text.substr(0, text.find_last_not_of('\n') + 1)},
          {"blanks at line ends", with_line_end(text, " \t\n")},
          {"empty lines around it", "\n" + text + "\n\n"}};
}

std::mt19937 seeded_random() {
  return std::mt19937(static_cast<uint32_t>(GTEST_FLAG_GET(random_seed)));
}

/// Applies one random corruption, such as a typo or a truncation.
void damage(std::string& text, std::mt19937& random) {
  constexpr std::array kWords{"\"", "'", "=",   "#",  ":",        ",", "\n",  "\t",
                              "(",  "-", "\\n", "{}", "\xC2\xA0", "“", "\xE4"};
  constexpr std::array kNumbers{"0", "-1", "1,5", "1.5", "1E+999", "4294967296", "99999999999999999999999"};
  const size_t at = random() % (text.size() + 1);
  const size_t line = text.rfind('\n', at) + 1;
  const size_t length = std::min(text.find('\n', line), text.size()) + 1 - line;
  switch (random() % 6) {
    case 0:
      text.resize(at);
      break;
    case 1:
      text.erase(at, 1 + random() % 4);
      break;
    case 2:
      text.insert(at, kWords.at(random() % kWords.size()));
      break;
    case 3:
      text.erase(line, length);
      break;
    case 4:
      text.insert(line, text.substr(line, length));
      break;
    default:
      if (const size_t digit = text.find_first_of("0123456789", at); digit != std::string::npos)
        text.replace(digit, 1, kNumbers.at(random() % kNumbers.size()));
  }
}

// Each of the following readers returns what it has parsed, as text.
std::string topology(const fs::path& file) {
  const Topology read = load_topology(file);
  EXPECT_EQ(parse_topology(topology_text_with_suite_image(read_user_text_file(file)), file).image, "suite");
  return json_text(nlohmann::json(read));
}

[[maybe_unused]] const bool kRegistered = [] {
  CaseSpec spec;
  spec.suite = "UserFile";
  spec.name = "One";
  return register_case(spec, [](Lab&) {}, {});
}();

std::string bug(const fs::path& file) {
  const Bug read = load_bug(file.parent_path() / "../../..", "one");
  return read.title + read.symptom.finding_regex;
}

std::string expected(const fs::path& file) {
  CaseResult result;
  result.suite = result.name = "A";
  result.verdict = Verdict::pass;
  ExpectedFailures(file, {"A.A"}, today(), [](const auto&, const auto&) {
    return true;
  }).apply_to_result(result);
  return result.unexpected_pass ? "known" : "";
}

std::string script(const fs::path& file) {
  const CaseSpec spec = script_spec(file, read_user_text_file(file));
  return fmt::format("{} {} {} {}", spec.nodes, spec.guards, spec.kernels.size(),
                     parse_script(read_user_text_file(file)).first_ineffective_negation_line);
}

std::string schedule(const fs::path& file) {
  return json_text(to_json(read_fault_schedule(file)));
}

std::string plan(const fs::path& file) {
  return read_plan(file).id;
}

std::string results(const fs::path& file) {
  const TestReport report = read_suite_results({file, file.parent_path(), file / "none"});
  std::string out;
  for (const TestResult& test : report.tests) out += fmt::format("{}={};", test.name, name_of(test.outcome));
  return out + std::to_string(report.problems.size());
}

struct Reader {
  const char* name;
  const char* file;
  std::string (*read)(const fs::path&);
  const char* parsed;  ///< a substring of the result for `example`
  std::string example;
};

std::vector<Reader> readers() {
  return {
      {"Topology", "a.toml", topology, "panic",
       "node = { memory = '256 MiB', vcpus = 1 }\n[ cluster ] # für uns\nname = 'lab'\nnodes = "
       "2\nfence_method = 'panic'\n[disk]\nsize = \"512 MiB\"\nvolumes = 2\nslots = "
       "4\n[heartbeat]\ndead_threshold = 4\n[o2net]\nidle_timeout = \"4 s\"\nkeepalive_delay = '1 "
       "s'\nreconnect_delay = '1 s'\n"},
      {"Bug", "cases/bugs/one/bug.toml", bug, "größegot 7",
       "title = \"größe\"\nsource = ['mail']\ncase = 'UserFile.One'\nkernels = [\"stock\"]\n[symptom]\nverdict = \"got 7\"\n[bad]\nseries_end = 'none'\n[good]\n[expect]\nrate = 0.5\none_run = \"20 s\"\n"},
      {"Expected", "a.toml", expected, "known",
       "[[expected]]\ncase = \"A.*\"\nreason = 'r'\nlink = 'l'\nverdict = \"lost 1\"\nsince = '6.1'\nexpires = 2999-01-01\n"},
      {"Script", "a.sh", script, "5 größe 2 0",
       "# Nodes: 5\n# Guards: größe\n# Kernels: node1=stock node3=@none\n# Ready: o2cb\n# Timeout: 20\n# Format: -b 1024\nnode1 'echo \"a\"' <<END\n! text\nEND\n"},
      {"Schedule", "a.json", schedule, "rounds", json_text(to_json(make_schedule(1, 3, 2)), 1) + "\n"},
      {"Plan", "a.json", plan, "night", "{\"id\": \"night\",\n\"seed\": 1,\n\"shards\": 2,\n\"legs\": []}\n"},
      {"Tap", "out", results, "a=pass;b/c=fail;",
       "ok 1 - a\n    # Subtest: b\n    1..1\n    not ok 1 - c\nnot ok 2 - b\nok 3 d # SKIP no\n1..3\n"},
      {"Prove", "out", results, "=fail",
       "t/a.t .. ok\nt/b.t .. Failed 1/2 subtests\n\nTest Summary Report\n-------------------\nt/b.t (Wstat: 0 Tests: 2 Failed: 1)\n  Failed test:  2\nFiles=2, Tests=3,  0 wallclock secs\nResult: FAIL\n"},
      {"Xfstests", "out", results, "generic/001=pass;generic/002=fail;generic/003=skip",
       "FSTYP         -- ocfs2\n\ngeneric/001 3s ...  4s\ngeneric/002       - output mismatch (see 002.out.bad)\ngeneric/003       [not run] no\n"},
      {"Junit", "a.xml", results, "a=pass;b=fail;0",
       "<testsuite tests='2'>\n<testcase name='a' time='1.5'/>\n<testcase name='b' time='2'>\n<failure message='no'/>\n</testcase>\n</testsuite>\n"}};
}

class UserFile : public testing::TestWithParam<Reader> {
 protected:
  std::string read(const std::string& text) const {
    const fs::path file = dir_.path() / GetParam().file;
    fs::create_directories(file.parent_path());
    write_file(file, text);
    return GetParam().read(file);
  }
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_P(UserFile, ParsesTheSameInEveryEncoding) {
  const std::string parsed = read(GetParam().example);
  EXPECT_THAT(parsed, HasSubstr(GetParam().parsed));
  for (const auto& [variant, text] : encoding_variants(GetParam().example))
    EXPECT_EQ(read(text), parsed) << variant;
}

TEST_P(UserFile, CorruptFileIsParsedOrRejectedInOneLine) {
  std::mt19937 random = seeded_random();
  for (int round = 0; round < 300 && !HasFailure(); ++round) {
    std::string text = GetParam().example;
    for (int corruptions = 1 + round % 3; corruptions > 0; --corruptions) damage(text, random);
    try {
      read(text);
    } catch (const Error& error) {
      EXPECT_EQ(error.kind(), ErrorKind::input) << text;
      EXPECT_THAT(error.what(), testing::AllOf(HasSubstr(GetParam().file), testing::Not(HasSubstr("\n"))))
          << text;
    } catch (const std::exception& error) {
      ADD_FAILURE() << error.what() << " for\n" << text;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(All, UserFile, testing::ValuesIn(readers()),
                         [](const auto& one) { return one.param.name; });

TEST(SuiteResults, RoundTripAndDetectTruncation) {
  const TemporaryDir dir(testing::TempDir());
  std::mt19937 random = seeded_random();
  for (int round = 0; round < 100; ++round) {
    const size_t count = 1 + random() % 9;
    std::string tap = fmt::format("1..{}\n", count), xml = "<testsuite>\n", wanted;
    for (size_t i = 1; i <= count; ++i) {
      const size_t outcome = random() % 3;
      tap += fmt::format("{}ok {} t{}{}\n", outcome == 1 ? "not " : "", i, i, outcome == 2 ? " # SKIP" : "");
      xml += fmt::format("<testcase name='t{}'>{}</testcase>\n", i,
                         std::array{"", "<failure/>", "<skipped/>"}.at(outcome));
      wanted += fmt::format("t{}={};", i, std::array{"pass", "fail", "skip"}.at(outcome));
    }
    for (const std::string& text : {tap, xml + "</testsuite>\n"}) {
      const fs::path file = dir.path() / "a.xml";
      write_file(file, text);
      ASSERT_EQ(results(file), wanted + "0") << text;
      const size_t last_line = text.rfind('\n', text.size() - 2);
      write_file(file, text.substr(0, text.find('\n', random() % last_line) + 1));
      ASSERT_THAT(results(file), testing::Not(testing::EndsWith("0"))) << read_file(file);
    }
  }
}

}  // namespace user_files_test
}  // namespace o2lab
