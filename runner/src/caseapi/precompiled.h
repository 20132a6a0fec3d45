// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the precompiled header that only clang gets (CMakeLists.txt). No source includes it.
// Most of the time of a build goes into instantiating and compiling the same templates in every translation
// unit. clang compiles each function that is instantiated here only once. These functions are never called.
#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <future>
#include <list>
#include <numeric>
#include <span>

#include "base/precompiled.h"
#include "caseapi/lab.h"

namespace o2lab::precompiled {

template <class T>
void use_value(T& one) {
  T copy = one;
  T moved = std::move(copy);
  copy = one;
  one = std::move(moved);
  one = T();
}

template <class T>
void use_in_containers(T& one) {
  use_value(one);
  std::vector<T> all{one};
  use_value(all);
  all.push_back(one);
  all.push_back(T(one));
  all.reserve(all.size());
  all.insert(all.end(), all.begin(), all.end());
  all.erase(all.begin(), all.end());
  for (const T& each : std::as_const(all)) all.front() = all.back() = all.at(0) = all[0] = each;
  std::optional<T> maybe = one;
  use_value(maybe);
  maybe = one;
  maybe = T(one);
  if (maybe) one = maybe.value_or(*maybe);
}

template <class Key, class Value>
void use_map(const Key& key, const Value& value) {
  std::map<Key, Value> map{{key, value}};
  use_value(map);
  map[key] = map[Key(key)] = map.at(key);
  map.emplace(key, value);
  for (const auto& [other, ignored] : std::as_const(map))
    if (map.contains(other) && map.find(other) != map.end()) map[other] = std::as_const(map).at(other);
  map.erase(key);
}

template <class T>
void use_set(const T& one) {
  std::set<T> set{one};
  use_value(set);
  set.insert(one);
  set.insert(T(one));
  set.insert(set.begin(), set.end());
  if (set.contains(one) && set.find(one) != set.end()) set.erase(one);
}

template <class Json, class... T>
void use_json_values(Json& json, T&... values) {
  ((json[0] = values, json[1] = std::as_const(values),
    json[2] = {{"a", values}, {"b", std::as_const(values)}}),
   ...);
  ((values = json.template get<T>(), values = json.value("a", values)), ...);
}

template <class Json>
void use_json_fully(std::string text, std::vector<std::string> words, int number, int64_t wide, uint64_t size,
                    double real, bool flag) {
  Json json = Json::parse(text, nullptr, false);
  use_json_values(json, text, words, number, wide, size, real, flag);
  for (Json& one : json) one = json.value("a", Json::object()) == Json::array();
  for (const Json& one : std::as_const(json)) json.push_back(one.at("a")["b"]);
  for (const auto& [key, value] : std::as_const(json).items()) json[key] = value.find(key) != value.end();
  json.erase("a");
  use_in_containers(json);
}

template <class... T>
void use_all_in_containers(T... values) {
  (use_in_containers(values), ...);
}

inline void use_project(const std::string& text) {
  use_all_in_containers(text, 0, 0.0, size_t{}, int64_t{}, uint8_t{}, fs::path(), Duration(), TimePoint(),
                        static_cast<Node*>(nullptr), std::pair<int, int>(),
                        std::pair<std::string, std::string>(), Event(), Finding(), CaseResult(), RunResult(),
                        CaseSpec(), Topology(), KernelBuild());
  use_map(text, text);
  use_map(text, 0);
  use_map(text, 0.0);
  use_map(text, int64_t{});
  use_map(text, Duration());
  use_map(0, text);
  use_map(0, size_t{});
  use_set(text);
  use_set(0);
  use_json_fully<nlohmann::json>(text, {}, 0, 0, 0, 0, false);
  use_json_fully<nlohmann::ordered_json>(text, {}, 0, 0, 0, 0, false);
}

}  // namespace o2lab::precompiled
