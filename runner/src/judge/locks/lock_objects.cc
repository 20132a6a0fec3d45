// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/locks/lock_objects.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"

namespace o2lab {

LockObjectDump::LockObjectDump(const std::string& text) {
  std::string* section = nullptr;
  for (const std::string& line : split_lines(text))
    if (line.starts_with("== "))
      section = &sections_[line.substr(3)];
    else if (section != nullptr)
      *section += line + "\n";
}

const std::string* LockObjectDump::find(const std::string& name) const {
  const auto found = sections_.find(name);
  return found == sections_.end() ? nullptr : &found->second;
}

std::map<std::string, std::string> LockObjectDump::with_prefix(const std::string& prefix) const {
  std::map<std::string, std::string> out;
  for (const auto& [name, text] : sections_)
    if (name.starts_with(prefix + " ")) out[name.substr(prefix.size() + 1)] = text;
  return out;
}

bool LockObjectDump::is_cut_off() const {
  return std::ranges::any_of(sections_,
                             [](const auto& one) { return one.second.size() >= kMaxSectionBytes; });
}

std::optional<std::multiset<std::string>> LockObjectDump::file_system_locks(
    const std::string& lockspace) const {
  std::multiset<std::string> out;
  if (const std::string* glocks = find("gfs2 " + lockspace)) {
    for (const std::string& word : split_words(*glocks))
      if (word.starts_with("n:")) out.insert(word.substr(2));
  } else if (const std::string* names = find("ocfs2 " + lockspace)) {
    for (const std::string& name : split_words(*names)) out.insert(name);
    // Older kernels omit a lock at the end of each read(), so that their count depends on the size of the
    // reads.
    const std::string* count = find("ocfs2-count " + lockspace);
    if (count == nullptr || parse_number<size_t>(trimmed(*count, " \n")) != out.size()) return std::nullopt;
  }
  // A mounted file system always has locks.
  return out.empty() ? std::nullopt : std::optional(out);
}

void UnusedLockObjects::add_slab_surplus(int node, const LockObjectDump& dump, const std::string& cache,
                                         size_t known) {
  const std::string* text = dump.find("slab " + cache);
  const std::vector<std::string> words = split_words(text == nullptr ? "" : *text);
  const size_t allocated = words.empty() ? 0 : parse_number<size_t>(words.front()).value_or(0);
  if (allocated <= known) return;
  const std::string detail =
      fmt::format("node{} has allocated {}, but its lock manager lists {}", node, allocated, known);
  add(cache + detail, fmt::format("lost {}", cache), detail);
}

}  // namespace o2lab
