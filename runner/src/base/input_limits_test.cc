// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/input_limits.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <sstream>
#include <thread>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "base/text/toml_nesting.h"
#include "base/text/toml_reader.h"
#include "base/text/user_text.h"
#include "bash/script_files.h"
#include "bash/script_syntax.h"
#include "reproducer/reproducer_file.h"

namespace o2lab {
namespace input_limits_test {

using testing::EndsWith;
using testing::HasSubstr;

constexpr size_t kMiB = 1 << 20;

std::string repeated(std::string_view text, int count) {
  std::string out;
  for (int i = 0; i < count; ++i) out += text;
  return out;
}

class InputLimits : public testing::Test {
 protected:
  const TemporaryDir dir_{fs::temp_directory_path()};
  const fs::path file_ = dir_.path() / "file";
};

TEST_F(InputLimits, FileMayHaveExactlyTheLimit) {
  write_file(file_, std::string(kMiB, 'x'));
  EXPECT_EQ(read_file_within_limit(file_, size_limit::kList).size(), kMiB);
  EXPECT_NO_THROW(check_file_size(file_, size_limit::kList));
  fs::resize_file(file_, kMiB + 1);
  const std::string expected =
      file_.native() +
      ": the file is larger than 1 MiB, the limit for typed lists and tables: check that it is the right file";
  EXPECT_EQ(input_error_of([&] { read_file_within_limit(file_, size_limit::kList); }), expected);
  EXPECT_EQ(input_error_of([&] { check_file_size(file_, size_limit::kList); }), expected);
}

TEST_F(InputLimits, RegularFileIsRefusedBeforeItIsRead) {
  write_file(file_, "");
  fs::resize_file(file_, size_limit::kAnyFile.max_bytes + 1);
  const UniqueFd fd(::open(file_.c_str(), O_RDONLY | O_CLOEXEC));
  EXPECT_THAT(input_error_of([&] { read_rest(fd); }), HasSubstr("larger than 2 GiB"));
  EXPECT_THAT(input_error_of([&] { read_file(file_); }), HasSubstr("larger than 2 GiB"));
  EXPECT_THAT(input_error_of([&] { read_file_or_empty(file_); }), HasSubstr("larger than 2 GiB"));
  EXPECT_EQ(::lseek(fd.get(), 0, SEEK_CUR), 0);
  ::lseek(fd.get(), -3, SEEK_END);
  EXPECT_EQ(read_rest(fd).size(), 3U) << "only the rest counts";
}

TEST_F(InputLimits, PipeMayDeliverExactlyTheLimit) {
  const auto read_pipe = [](size_t bytes) {
    int ends[2];
    EXPECT_EQ(::pipe2(ends, O_CLOEXEC), 0);
    const UniqueFd in(ends[0]);
    const std::jthread writer([out = UniqueFd(ends[1]), bytes] {
      EXPECT_EQ(::write(out.get(), std::string(bytes, 'x').data(), bytes), static_cast<ssize_t>(bytes));
    });
    return read_file_within_limit(fmt::format("/dev/fd/{}", in.get()), size_limit::kList);
  };
  EXPECT_EQ(read_pipe(kMiB).size(), kMiB);
  EXPECT_THAT(input_error_of([&] { read_pipe(kMiB + 1); }), HasSubstr("larger than 1 MiB"));
}

TEST_F(InputLimits, Utf16CountsAsSaved) {
  write_file(file_, "\xFF\xFE" + repeated(std::string_view("x\0", 2), kMiB / 2 - 1));
  EXPECT_EQ(read_user_text_file(file_, size_limit::kList), std::string(kMiB / 2 - 1, 'x'));
  fs::resize_file(file_, kMiB + 2);
  EXPECT_THAT(input_error_of([&] { read_typed_lines(file_); }), HasSubstr("larger than 1 MiB"));
}

TEST(StoredLine, IsReadAsByGetline) {
  for (const size_t length : {0, 1, 4094, 4095, 4096, 8190, 8191})
    for (const char* end : {"", "\n", "\n\n", "\nlast"}) {
      const std::string text = std::string(length, '\0') + end;
      std::istringstream ours(text), theirs(text);
      std::string line, expected;
      while (std::getline(theirs, expected)) {
        ASSERT_TRUE(read_stored_line(ours, "f", line)) << length;
        EXPECT_EQ(line, expected) << length;
        EXPECT_EQ(ours.eof(), theirs.eof()) << length;
      }
      EXPECT_FALSE(read_stored_line(ours, "f", line)) << length;
    }
}

TEST(StoredLine, MayHaveExactlyTheLimit) {
  EXPECT_NO_THROW(check_stored_line_size("f", 64 * kMiB));
  EXPECT_THAT(input_error_of([] { check_stored_line_size("f", 64 * kMiB + 1); }),
              HasSubstr("f: a line is larger than 64 MiB"));
}

TEST(TomlNesting, EachFormMayHaveExactlyTheLimit) {
  const std::function<std::string(int)> forms[] = {
      [](int n) { return repeated("a.", n - 1) + "a = 1.5"; },
      [](int n) { return repeated("\"a.b\" . ", n - 1) + "'c.d' = 1"; },
      [](int n) { return "[" + repeated("a.", n - 1) + "a]"; },
      [](int n) { return "[[" + repeated("a.", n - 1) + "a]]"; },
      [](int n) { return "a = " + repeated("[0.5, ", n - 1) + repeated("]", n - 1); },
      [](int n) { return repeated("a = {x.y = 1, ", n - 2) + "b.c = 1" + repeated("}", n - 2); },
      [](int n) { return "a = [{b = 1}, [], {" + repeated("c.", n - 3) + "c = 1}]"; },
      [](int n) { return "a = {s = '''x'''', t = \"\\\\\", " + repeated("c.", n - 2) + "c = 1}"; },
  };
  for (const auto& form : forms) {
    EXPECT_NO_THROW(TomlReader(form(kMaxNesting), "f", {}, "")) << form(5);
    EXPECT_EQ(input_error_of([&] { TomlReader("# a's\n" + form(kMaxNesting + 1), "f", {}, ""); }),
              "f:2: keys, tables or arrays are nested deeper than the limit of 200 levels: use fewer levels")
        << form(5);
  }
}

TEST(TomlNesting, HeaderAndKeyAddUp) {
  const std::string header = "[" + repeated("a.", 99) + "a]\n", key = repeated("b.", 99) + "b = 1\n";
  EXPECT_NO_THROW(check_toml_nesting(header + key + key + header + key, "f"));
  EXPECT_THAT(input_error_of([&] { check_toml_nesting(header + key + "c." + key, "f"); }),
              HasSubstr("f:3: "));
}

TEST(TomlNesting, StringsCommentsAndNumbersDoNotCount) {
  const std::string noise = repeated(".[{=", 300);
  const std::vector<std::string> texts{"# " + noise,
                                       "[a] # " + noise,
                                       "a = \"\\\"" + noise + "\"",
                                       "a = '" + noise + "'",
                                       "'" + noise + "' = 1",
                                       "[\"" + noise + "\"]",
                                       "a = \"\"\"\n\"\" " + noise + "\\\"\"\"\n" + noise + "\"\"\"",
                                       "a = '''\n' " + noise + "\n'''",
                                       "a = [\n" + repeated("[1.5], {b.c = 07:32:00.5}, # [\n", 300) + "]",
                                       repeated("[[a.b]]\nc.d = [1]\n", 300)};
  for (const std::string& text : texts) EXPECT_NO_THROW(TomlReader(text, "f", {}, "")) << text.substr(0, 30);
}

TEST(JsonNesting, MayHaveExactlyTheLimit) {
  const std::string deepest = repeated(R"({"\"[{\\":[)", kMaxNesting / 2) + repeated("]}", kMaxNesting / 2);
  EXPECT_TRUE(parse_json(deepest).is_object());
  EXPECT_TRUE(try_parse_json(deepest).is_object());
  EXPECT_EQ(parse_json("[" + repeated("[],", 300) + "1]").size(), 301U);
  EXPECT_TRUE(try_parse_json("[" + deepest + "]").is_discarded());
  EXPECT_THAT([&] { parse_json("[" + deepest + "]"); },
              testing::ThrowsMessage<nlohmann::json::exception>(HasSubstr("limit of 200 levels")));
}

TEST(ScriptNesting, MayHaveExactlyTheLimit) {
  const std::pair<const char*, const char*> forms[] = {
      {"( ", " )"}, {"{ ", "; }"}, {"echo $(", ")"}, {"if true; then ", "; fi"}, {"${a:-", "}"}};
  for (const auto& [open, close] : forms) {
    const std::string deepest = repeated(open, kMaxNesting) + "true" + repeated(close, kMaxNesting);
    EXPECT_EQ(parse_script(repeated(deepest + "\n", 2)).too_deep_line, 0) << open;
    EXPECT_EQ(parse_script("true\n" + (open + deepest) + close + "\ntrue").too_deep_line, 2) << open;
  }
}

TEST_F(InputLimits, ChainOfFilesMayHaveExactlyTheLimit) {
  const auto include = [](int n) {
    return fmt::format("#include \"{}\"\nsource \"$(dirname \"$0\")/{}\"\n", n, n);
  };
  for (int i = 1; i <= kMaxNesting + 1; ++i)
    write_file(dir_.path() / std::to_string(i), i > kMaxNesting ? "" : include(i + 1));
  EXPECT_EQ(files_used_by_script(file_, include(2)).size(), 200U);
  EXPECT_EQ(headers_of_reproducer(file_, include(2)).size(), 200U);
  EXPECT_THAT(input_error_of([&] { files_used_by_script(file_, include(1)); }),
              HasSubstr("/201: sourced files are nested deeper"));
  EXPECT_THAT(input_error_of([&] { headers_of_reproducer(file_, include(1)); }),
              HasSubstr("/201: includes are nested deeper"));
}

TEST(RegexLimits, ExpressionMayHaveExactlyTheLimit) {
  const std::string longest(kMaxRegexBytes, 'a');
  EXPECT_TRUE(Pattern(longest).match_whole(longest));
  EXPECT_THAT(input_error_of([&] { const Pattern tried(longest + "a"); }),
              HasSubstr("longer than 4096 bytes"));
  EXPECT_TRUE(Pattern(repeated("(", 2047) + "ab" + repeated(")", 2047)).match_whole("ab"));
  EXPECT_THAT(input_error_of([] { const Pattern tried(repeated("(", 4096)); }), HasSubstr("not a valid"));
}

TEST(RegexLimits, MatchNeedsLimitedMemory) {
  const std::string text(4 * kMiB, 'a');
  const Pattern any(".*");
  EXPECT_TRUE(any.match_whole(text.substr(0, 50'000)));
  EXPECT_FALSE(Pattern("b").find_first(text.substr(0, 100'000))) << "a long text alone needs no memory";
  EXPECT_THAT(input_error_of([&] { any.match_whole(text); }), EndsWith("shorten it"));
  EXPECT_THAT(input_error_of([&] { any.find_first(text); }), EndsWith("shorten it"));
  EXPECT_THAT(input_error_of([&] { any.replace_all(text, ""); }), EndsWith("shorten it"));
  const Pattern deep(repeated("(", 500) + "." + repeated(")", 500) + "*");
  EXPECT_THAT(input_error_of([&] { deep.match_whole(text.substr(0, 2000)); }), EndsWith("shorten it"));
}

}  // namespace input_limits_test
}  // namespace o2lab
