// SPDX-License-Identifier: GPL-2.0-or-later
#include "reproducer/reproducer_needs.h"

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

std::vector<KernelFeature> kernel_features_used_by(std::string_view source) {
  std::vector<KernelFeature> features{
      {"fault injection",
       "/sys/kernel/debug/failslab",
       "use --kernel debug or kasan",
       {"/fail-nth\"", "/make-it-fail\"", "debug/failslab", "(fail_nth:", "\"fault\":true"}},
      {"kmemleak",
       "/sys/kernel/debug/kmemleak",
       "add --config CONFIG_DEBUG_KMEMLEAK=y",
       {"debug/kmemleak\"", "\"leak\":true"}},
      {"KCSAN",
       "/sys/kernel/debug/kcsan",
       "add --config CONFIG_KCSAN=y",
       {"debug/kcsan\"", "\"kcsan\":true"}}};
  std::erase_if(features, [&](const KernelFeature& feature) {
    return std::ranges::none_of(feature.signs, [&](const char* sign) { return contains(source, sign); });
  });
  return features;
}

std::vector<SetupComplaint> setup_complaints_in(std::string_view output) {
  constexpr size_t kMaxComplaints = 5;
  std::vector<SetupComplaint> out;
  for (const std::string& line : split_lines(output)) {
    if (!contains(line, "the reproducer may not work as expected: ") && !contains(line, "SYZFAIL: "))
      continue;
    const bool is_decisive = std::ranges::none_of(
        std::initializer_list<const char*>{": USB ", ": 802154 ", ": binfmt_misc ", ": swap "},
        [&](const char* feature) { return contains(line, feature); });
    if (is_decisive || out.size() < kMaxComplaints) out.push_back({to_truncated_line(line), is_decisive});
    if (is_decisive) break;
  }
  return out;
}

}  // namespace o2lab
