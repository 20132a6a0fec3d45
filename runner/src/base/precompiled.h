// SPDX-License-Identifier: GPL-2.0-or-later
// The precompiled header (CMakeLists.txt). No source includes it.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace o2lab::precompiled {

// These functions are never called. They make clang instantiate common templates once, instead of in each
// translation unit.

template <class Json>
std::string use_json(const std::string& text, const std::vector<std::string>& words) {
  Json one = Json::parse(text);
  one["a"] = {{"b", text},  {"c", 1},         {"d", 0.5},     {"e", true},
              {"f", words}, {"g", int64_t{}}, {"h", size_t{}}};
  for (const auto& [key, value] : one.items()) one.at(key).push_back(value);
  one[text] = one.value("a", "") + one.at("b").template get<std::string>();
  one[1] = one.value("c", 0) + one.at("d").template get<double>() + one.contains("e");
  return one.dump();
}

inline std::string use_library(std::vector<std::string> words, std::vector<int> numbers,
                               std::map<std::string, std::string> texts, std::map<int, std::string> by_number,
                               std::set<std::string> names, std::set<int> known,
                               std::optional<std::string> text,
                               std::optional<std::chrono::nanoseconds> time) {
  using namespace std::chrono_literals;
  words.push_back(texts[*text] + by_number[numbers.at(0)]);
  words.insert(words.end(), names.begin(), names.end());
  numbers.push_back(*known.insert(1).first);
  names.insert(words.front());
  std::sort(words.begin(), words.end());
  time = time.value_or(1s) + 1ms + 1min + 1h;
  text = use_json<nlohmann::json>(*text, words) + use_json<nlohmann::ordered_json>(*text, words);
  return fmt::format("{} {} {} {:.1f} {} {} {} {}", *text, "a", 1, 0.5, words.size(), time->count(),
                     fmt::join(words, ""), fmt::join(numbers, ""));
}

}  // namespace o2lab::precompiled
