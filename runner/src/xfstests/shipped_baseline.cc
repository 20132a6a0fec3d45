// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/shipped_baseline.h"

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/user_text.h"

namespace o2lab {

namespace {

XfstestsBaseline read_shipped_baseline(const fs::path& repository, const char* file) {
  XfstestsBaseline out =
      parse_xfstests_baseline(read_user_text_file(repository / file, size_limit::kConfiguration), file);
  // The source of the membership does not change the outcome of a test.
  for (const auto& [name, outcome] : XfstestsBaseline(out))
    if (const XfstestName other{"symlink", name.test}; mainline_counterpart_of(other) == name)
      out.emplace(other, outcome);
  return out;
}

std::vector<std::string> bugs_in_note_of(const XfstestOutcome& outcome) {
  std::vector<std::string> out;
  for (const std::string& word : split_words(outcome.note))
    if (word.starts_with("cases/bugs/")) out.push_back(fs::path(word).filename());
  return out;
}

}  // namespace

ShippedXfstestsBaselines::ShippedXfstestsBaselines(const fs::path& repository)
    : patched_(read_shipped_baseline(repository, kPatchedXfstestsBaseline)),
      unpatched_(read_shipped_baseline(repository, kUnpatchedXfstestsBaseline)) {}

XfstestsBaseline ShippedXfstestsBaselines::for_kernel_with(const std::set<std::string>& bugs) const {
  XfstestsBaseline out = patched_;
  for (const auto& [name, outcome] : unpatched_)
    if (std::ranges::any_of(bugs_in_note_of(outcome),
                            [&](const std::string& id) { return bugs.contains(id); }))
      out[name] = outcome;
  // Most tests that pass with the fixes have no recorded outcome without them.
  if (out != patched_)
    std::erase_if(out, [&](const auto& entry) {
      return entry.second.kind != XfstestOutcome::Kind::fail && !unpatched_.contains(entry.first);
    });
  return out;
}

std::vector<std::string> ShippedXfstestsBaselines::bugs_that_hang(const XfstestName& name) const {
  const auto entry = unpatched_.find(name);
  if (entry == unpatched_.end() || entry->second.kind != XfstestOutcome::Kind::timeout) return {};
  return bugs_in_note_of(entry->second);
}

}  // namespace o2lab
