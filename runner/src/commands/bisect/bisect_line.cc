// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "base/strings.h"

namespace o2lab {

namespace {

/// Returns the series from --series or from the environment variable SERIES; empty for the lab's own series.
fs::path chosen_series(const std::string& series) {
  if (!series.empty()) return fs::absolute(series);
  if (const char* set = std::getenv("SERIES"); set != nullptr && *set != '\0') return fs::absolute(set);
  return {};
}

std::string key_of_patches(size_t count, const std::string& all) {
  return fmt::format("{}-{:016x}", count, std::hash<std::string>{}(all));
}

bool is_number(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

BisectLine::BisectLine(std::string series, std::vector<SeriesPatch> patches)
    : series_(std::move(series)), patches_(std::move(patches)) {
  if (patches_.empty()) fail(ErrorKind::input, "{}: no patch: there is nothing to bisect", series_);
}

BisectLine BisectLine::read(const KernelBuilder& builder, const std::string& series,
                            const std::string& flavour) {
  if (const fs::path chosen = chosen_series(series); !chosen.empty())
    return {chosen, builder.list_entries(chosen)};
  return {builder.repository() / "kernel-config/patches/series", builder.list_patches(flavour)};
}

std::string BisectLine::patch(size_t step) const {
  return step == 0 ? "none" : patches_.at(step - 1).file.filename().native();
}

const std::string& BisectLine::part(size_t step) const {
  static const std::string none;
  return step == 0 ? none : patches_.at(step - 1).part;
}

std::string BisectLine::name(size_t step) const {
  return part(step).empty() ? patch(step) : fmt::format("{} of part {}", patch(step), part(step));
}

size_t BisectLine::end_of(const std::string& name) const {
  size_t out = size() + 1;
  for (size_t step = 1; step <= size(); ++step)
    if (part(step) == name) out = step;
  return out;
}

size_t BisectLine::first_step_with(const std::string& part) const {
  const bool has_parts = std::any_of(patches_.begin(), patches_.end(),
                                     [](const SeriesPatch& patch) { return !patch.part.empty(); });
  return part.empty() || !has_parts ? 0 : end_of(part);
}

std::set<size_t> BisectLine::part_ends() const {
  std::set<size_t> out{0, size()};
  for (size_t step = 1; step < size(); ++step)
    if (part(step) != part(step + 1)) out.insert(step);
  return out;
}

size_t BisectLine::find(const std::string& name) const {
  if (name == "none") return 0;
  if (const size_t end = end_of(name); end <= size()) return end;
  if (name == "0") return 0;  // "0" must not match 0001-….patch as a prefix
  for (size_t step = 1; step <= size(); ++step)
    if (patch(step).rfind(name, 0) == 0) return step;
  if (is_number(name) && std::stoul(name) <= size()) return std::stoul(name);
  fail(ErrorKind::input, "{}: neither a part nor a patch of {} ({} patches)", name, series_, size());
}

std::string BisectLine::key() const {
  std::string all;
  for (const SeriesPatch& patch : patches_) all += read_file(patch.file);
  return key_of_patches(patches_.size(), all);
}

bool BisectLine::has_key(const std::string& stored) const {
  if (stored == key()) return true;
  // Earlier releases hashed the whole files of a directory, not the diffs that are extracted from them.
  std::set<fs::path> files;
  std::error_code not_a_directory;
  for (const fs::directory_entry& entry : fs::directory_iterator(series_, not_a_directory))
    if (entry.path().extension() == ".patch" || entry.path().extension() == ".diff")
      files.insert(entry.path());
  std::string all;
  for (const fs::path& file : files)
    if (const std::string text = read_file(file); contains("\n" + text, "\n+++ ")) all += text;
  return stored == key_of_patches(patches_.size(), all);
}

}  // namespace o2lab
