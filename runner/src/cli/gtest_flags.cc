// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/gtest_flags.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

enum class GtestFlagValueKind { optional, text, number };

struct GtestFlagSpec {
  std::string_view name;
  GtestFlagValueKind value;
};

constexpr std::array kKnownGtestFlags{
    GtestFlagSpec{"also_run_disabled_tests", GtestFlagValueKind::optional},
    GtestFlagSpec{"break_on_failure", GtestFlagValueKind::optional},
    GtestFlagSpec{"brief", GtestFlagValueKind::optional},
    GtestFlagSpec{"catch_exceptions", GtestFlagValueKind::optional},
    GtestFlagSpec{"color", GtestFlagValueKind::text},
    GtestFlagSpec{"death_test_style", GtestFlagValueKind::text},
    GtestFlagSpec{"fail_fast", GtestFlagValueKind::optional},
    GtestFlagSpec{"filter", GtestFlagValueKind::text},
    GtestFlagSpec{"help", GtestFlagValueKind::optional},
    GtestFlagSpec{"list_tests", GtestFlagValueKind::optional},
    GtestFlagSpec{"output", GtestFlagValueKind::text},
    GtestFlagSpec{"print_time", GtestFlagValueKind::optional},
    GtestFlagSpec{"print_utf8", GtestFlagValueKind::optional},
    GtestFlagSpec{"random_seed", GtestFlagValueKind::number},
    GtestFlagSpec{"recreate_environments_when_repeating", GtestFlagValueKind::optional},
    GtestFlagSpec{"repeat", GtestFlagValueKind::number},
    GtestFlagSpec{"shuffle", GtestFlagValueKind::optional},
    GtestFlagSpec{"stack_trace_depth", GtestFlagValueKind::number},
    GtestFlagSpec{"stream_result_to", GtestFlagValueKind::text},
    GtestFlagSpec{"throw_on_failure", GtestFlagValueKind::optional},
};

}  // namespace

void check_gtest_flag(std::string_view flag) {
  constexpr std::string_view prefix = "--gtest_";
  const size_t equals = flag.find('=');
  const std::string_view name = flag.substr(prefix.size(), equals - prefix.size());
  const auto known = std::find_if(kKnownGtestFlags.begin(), kKnownGtestFlags.end(),
                                  [&](const GtestFlagSpec& one) { return one.name == name; });
  if (known == kKnownGtestFlags.end())
    fail(ErrorKind::input, "{}: unknown GoogleTest flag: see {} run --gtest_help", flag,
         invoked_program_name());
  if (known->value == GtestFlagValueKind::optional) return;
  if (equals == std::string_view::npos) fail(ErrorKind::input, "{}: needs a value: {}=VALUE", flag, flag);
  const std::string_view value = flag.substr(equals + 1);
  if (known->value == GtestFlagValueKind::number && !parse_number<int32_t>(value))
    fail(ErrorKind::input, "{}: \"{}\" is not a whole number", flag.substr(0, equals), value);
  if (name == "output" && value.substr(0, 3) != "xml" && value.substr(0, 4) != "json")
    fail(ErrorKind::input, "{}: \"{}\" is neither xml nor json: write xml:FILE or json:FILE",
         flag.substr(0, equals), value);
}

std::optional<std::vector<std::string>> consume_gtest_flags(std::string program,
                                                            std::vector<std::string> args) {
  std::vector<std::string> remaining;
  std::vector<char*> gtest_argv{program.data()};
  bool after_dashes = false, help = false;
  for (std::string& arg : args) {
    after_dashes = after_dashes || arg == "--";
    if (after_dashes || !arg.starts_with("--gtest_")) {
      remaining.push_back(arg);
      continue;
    }
    check_gtest_flag(arg);
    help = help || arg == "--gtest_help";
    gtest_argv.push_back(arg.data());
  }
  int count = static_cast<int>(gtest_argv.size());
  gtest_argv.push_back(nullptr);
  testing::InitGoogleTest(&count, gtest_argv.data());
  if (help) return std::nullopt;
  return remaining;
}

Shard gtest_shard() {
  const char* total = std::getenv("GTEST_TOTAL_SHARDS");
  const char* index = std::getenv("GTEST_SHARD_INDEX");
  if (total == nullptr && index == nullptr) return {};
  if (total == nullptr || index == nullptr)
    fail(ErrorKind::input, "{} is set and {} is not: set both or neither",
         total != nullptr ? "GTEST_TOTAL_SHARDS" : "GTEST_SHARD_INDEX",
         total != nullptr ? "GTEST_SHARD_INDEX" : "GTEST_TOTAL_SHARDS");
  const auto shards = parse_number<int32_t>(total);
  const auto shard = parse_number<int32_t>(index);
  if (!shards || *shards < 1)
    fail(ErrorKind::input, "GTEST_TOTAL_SHARDS=\"{}\": not a positive whole number", total);
  if (!shard || *shard < 0 || *shard >= *shards)
    fail(ErrorKind::input, "GTEST_SHARD_INDEX=\"{}\": not a whole number from 0 to {}", index, *shards - 1);
  return {*shard, *shards};
}

void reject_gtest_selection(const char* command) {
  const char* given = testing::GTEST_FLAG(filter) != "*" ? "--gtest_filter"
                      : testing::GTEST_FLAG(list_tests)  ? "--gtest_list_tests"
                      : testing::GTEST_FLAG(repeat) != 1 ? "--gtest_repeat"
                      : gtest_shard().total > 1          ? "GTEST_TOTAL_SHARDS"
                                                         : nullptr;
  if (given != nullptr)
    fail(ErrorKind::input,
         "{}: {} has no effect on this command: select cases by passing their names as arguments", command,
         given);
}

bool gtest_filter_names_cases() {
  const std::string& filter = testing::GTEST_FLAG(filter);
  return filter.substr(0, filter.find('-')).find_first_not_of("*:") != std::string::npos;
}

bool wants_gtest_output(const std::vector<std::string>& args) {
  for (char** variable = environ; *variable != nullptr; ++variable)
    if (const std::string_view text = *variable;
        text.starts_with("GTEST_") && !contains(text.substr(0, text.find('=')), "SHARD"))
      return true;
  if (std::ranges::any_of(args, [](const std::string& arg) { return arg.starts_with("--gtest_"); }))
    return true;
  struct stat out {
  }, err{};
  const bool is_one_log = ::fstat(STDOUT_FILENO, &out) == 0 && ::fstat(STDERR_FILENO, &err) == 0 &&
                          out.st_dev == err.st_dev && out.st_ino == err.st_ino;
  return !is_one_log && ::isatty(STDOUT_FILENO) != 1;
}

}  // namespace o2lab
