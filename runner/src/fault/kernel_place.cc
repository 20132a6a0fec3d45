// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/kernel_place.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr std::string_view kMomentNames[] = {"after", "before", "return"};

}  // namespace

bool is_kernel_name(const std::string& text) {
  constexpr size_t kMaxBytes = 127;
  return !text.empty() && text.size() <= kMaxBytes && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '.';
  });
}

std::optional<KernelPlace> KernelPlace::parse(const std::string& text) {
  std::istringstream in(text);
  KernelPlace out;
  std::string moment;
  for (std::string* part : {&out.function, &moment, &out.callee}) std::getline(in, *part, ':');
  const auto* found = std::ranges::find(kMomentNames, moment);
  if (!(in >> out.ordinal) || out.ordinal < 1 || found == std::end(kMomentNames) ||
      !is_kernel_name(out.function) || !is_kernel_name(out.callee))
    return std::nullopt;
  out.moment = static_cast<Moment>(found - kMomentNames);
  return out.text() == text ? std::optional(out) : std::nullopt;
}

std::string KernelPlace::text() const {
  return fmt::format("{}:{}:{}:{}", function, kMomentNames[static_cast<int>(moment)], callee, ordinal);
}

std::vector<PlaceVisits> parse_place_visits(const std::string& text, int node) {
  const auto is_name_or_dash = [](const std::string& word) { return word == "-" || is_kernel_name(word); };
  std::vector<PlaceVisits> out;
  for (const std::string& line : split_lines(text)) {
    std::istringstream words(line);
    std::string place_text;
    PlaceVisits one{node};
    if (!(words >> place_text >> one.task >> one.via >> one.count)) continue;
    words >> one.first_visit_ms >> one.burst;  // the module in a bundle of an earlier release omits them
    const std::optional<KernelPlace> place = KernelPlace::parse(place_text);
    if (!place || !is_name_or_dash(one.task) || !is_name_or_dash(one.via)) continue;
    one.place = *place;
    // The module counts each call in the function `via` separately.
    const auto same = std::ranges::find_if(out, [&](const PlaceVisits& other) {
      return other.via == one.via && other.task == one.task && other.place.function == place->function &&
             other.place.text() == place_text;
    });
    if (same == out.end()) {
      out.push_back(std::move(one));
    } else {
      same->count += one.count;
      if (one.first_visit_ms < same->first_visit_ms) same->burst = one.burst;
      same->first_visit_ms = std::min(same->first_visit_ms, one.first_visit_ms);
    }
  }
  return out;
}

}  // namespace o2lab
