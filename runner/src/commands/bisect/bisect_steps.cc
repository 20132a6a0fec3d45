// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

/// Returns the series from --series or from the environment variable SERIES; empty if neither is set.
fs::path chosen_series(const std::string& series) {
  if (!series.empty()) return fs::absolute(series);
  return kernel_request().series.empty() ? fs::path() : fs::absolute(kernel_request().series);
}

std::string hash_of_patches(size_t count, const std::string& contents) {
  return fmt::format("{}-{:016x}", count, std::hash<std::string>{}(contents));
}

bool is_number(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

BisectSteps::BisectSteps(std::string series, std::vector<SeriesPatch> patches)
    : series_(std::move(series)), patches_(std::move(patches)) {
  if (patches_.empty())
    fail(ErrorKind::input, "{}: the series has no patches, so there is nothing to bisect", series_);
}

BisectSteps BisectSteps::read(const KernelBuilder& builder, const std::string& series,
                              const std::string& flavour) {
  if (const fs::path chosen = chosen_series(series); !chosen.empty())
    return {chosen, builder.list_series_files(chosen)};
  return {builder.repository() / "kernel-config/patches/series", builder.list_patches(flavour)};
}

std::string BisectSteps::last_patch_name(size_t step) const {
  return step == 0 ? "none" : patches_.at(step - 1).file.filename().native();
}

const std::string& BisectSteps::part_of_step(size_t step) const {
  static const std::string none;
  return step == 0 ? none : patches_.at(step - 1).part;
}

std::string BisectSteps::step_name(size_t step) const {
  return part_of_step(step).empty() ? last_patch_name(step)
                                    : fmt::format("{} of part {}", last_patch_name(step), part_of_step(step));
}

size_t BisectSteps::last_step_of_part(const std::string& name) const {
  size_t out = size() + 1;
  for (size_t step = 1; step <= size(); ++step)
    if (part_of_step(step) == name) out = step;
  return out;
}

size_t BisectSteps::first_step_with_part(const std::string& part) const {
  const bool has_parts = std::any_of(patches_.begin(), patches_.end(),
                                     [](const SeriesPatch& patch) { return !patch.part.empty(); });
  return part.empty() || !has_parts ? 0 : last_step_of_part(part);
}

std::set<size_t> BisectSteps::part_ends() const {
  std::set<size_t> out{0, size()};
  for (size_t step = 1; step < size(); ++step)
    if (part_of_step(step) != part_of_step(step + 1)) out.insert(step);
  return out;
}

size_t BisectSteps::find_step(const std::string& name) const {
  if (name == "none") return 0;
  if (const size_t end = last_step_of_part(name); end <= size()) return end;
  if (name == "0") return 0;  // "0" must not match 0001-….patch as a prefix
  for (size_t step = 1; step <= size(); ++step)
    if (last_patch_name(step).rfind(name, 0) == 0) return step;
  if (is_number(name) && std::stoul(name) <= size()) return std::stoul(name);
  fail(ErrorKind::input, "{}: neither a part nor a patch of {} ({} patches)", name, series_, size());
}

std::string BisectSteps::patches_hash() const {
  std::string contents;
  for (const SeriesPatch& patch : patches_) contents += read_file(patch.file);
  return hash_of_patches(patches_.size(), contents);
}

bool BisectSteps::matches_patches_hash(const std::string& stored) const {
  if (stored == patches_hash()) return true;
  // Earlier releases hashed the whole files of a directory, not the diffs that are extracted from them.
  std::set<fs::path> files;
  std::error_code not_a_directory;
  for (const fs::directory_entry& entry : fs::directory_iterator(series_, not_a_directory))
    if (entry.path().extension() == ".patch" || entry.path().extension() == ".diff")
      files.insert(entry.path());
  std::string contents;
  for (const fs::path& file : files)
    if (const std::string text = read_file(file); contains("\n" + text, "\n+++ ")) contents += text;
  return stored == hash_of_patches(patches_.size(), contents);
}

}  // namespace o2lab
