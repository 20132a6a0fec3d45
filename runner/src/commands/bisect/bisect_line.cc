// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_line.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <sstream>

#include "base/error.h"
#include "base/paths.h"
#include "base/pattern.h"
#include "base/strings.h"
#include "base/user_text.h"
#include "kernel/kernel_ref.h"
#include "kernel/patch_builds.h"
#include "kernel/series_build.h"

namespace o2lab {

namespace {

/// Returns the series given by the user or by the environment variable SERIES; empty: that of the repository.
fs::path chosen_series(const std::string& series) {
  if (!series.empty()) return fs::absolute(series);
  if (const char* set = std::getenv("SERIES"); set != nullptr && *set != '\0') return fs::absolute(set);
  return {};
}

/// As is_mail of kernel-config/lib/input.sh: whether it holds patches, and no list of them.
bool holds_patches(const fs::path& series) {
  std::error_code error;
  if (fs::is_directory(series, error)) return !fs::exists(series / "series", error);
  if (series.extension() == ".gz") return true;
  const std::string text = "\n" + read_text(series);
  return std::ranges::any_of(std::array{"\nSubject:", "\n@@ -", "\ndiff --git "},
                             [&](const char* mark) { return text.find(mark) != std::string::npos; });
}

std::string key_of_patches(size_t count, const std::string& all) {
  return fmt::format("{}-{:016x}", count, std::hash<std::string>{}(all));
}

bool is_number(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

std::string bisect_link(const std::string& name) {
  return KernelRef::for_bisection(::getpid(), name).name();
}

void remove_dead_links(const fs::path& builds) {
  std::error_code error;
  std::vector<fs::path> dead;
  for (fs::directory_iterator at(builds, error), end; !error && at != end; at.increment(error)) {
    const std::optional<pid_t> pid = KernelRef(at->path().filename().native()).bisection_pid();
    if (at->is_symlink(error) && pid && ::kill(*pid, 0) != 0 && errno == ESRCH) dead.push_back(at->path());
  }
  for (const fs::path& link : dead) fs::remove(link, error);
}

BisectLine::BisectLine(fs::path repository, const std::string& series, std::string flavour, fs::path dir,
                       const StopFd& stop)
    : repository_(std::move(repository)), flavour_(std::move(flavour)), dir_(std::move(dir)), stop_(stop) {
  const fs::path chosen = chosen_series(series);
  series_ = (chosen.empty() ? repository_ / "kernel-config/patches/series" : chosen).native();
  std::error_code error;
  if (chosen.empty()) {
    ask_series();
  } else if (holds_patches(chosen)) {
    read_series(read_posting(repository_, {chosen}, cache_dir() / "kernel/input", stop_, stderr).dir /
                "series");
  } else {
    read_series(fs::is_directory(chosen, error) ? chosen / "series" : chosen);
  }
  if (patches_.empty()) fail(ErrorKind::input, "{}: no patch: there is nothing to bisect", series_);
  remove_dead_links(KernelRef::links_dir(repository_));
}

BisectLine::~BisectLine() {
  std::error_code ignored;
  for (const fs::path& link : links_) fs::remove(link, ignored);
}

/// Gets the patches from build.sh, which knows the variants for particular kernels.
void BisectLine::ask_series() {
  std::map<std::string, std::string> environment = same_source(repository_, flavour_);
  environment["KERNEL"] = flavour_;
  std::istringstream in(
      run_build_script(repository_, {"kernel-config/build.sh", "--patches"}, environment, stop_, nullptr));
  for (std::string part, file; std::getline(in, part, '\t') && std::getline(in, file);)
    patches_.push_back({file, part});
}

/// Reads the series without checking it; build.sh reads it again and reports errors.
void BisectLine::read_series(const fs::path& file) {
  std::istringstream in(read_text(file));
  std::string part;
  for (std::string line; std::getline(in, line);) {
    constexpr std::string_view heading = "# part ";
    if (line.rfind(heading, 0) == 0)
      part = trimmed(line.substr(heading.size(), line.find(':') - heading.size()));
    static const Pattern quilt_level(R"(\s+-p ?[0-9]+$)");
    const std::string name = quilt_level.replace_all(trimmed(line.substr(0, line.find('#'))), "");
    if (!name.empty()) patches_.push_back({fs::absolute(file.parent_path() / name), part});
  }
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

size_t BisectLine::first_for(const std::string& part) const {
  const bool has_parts =
      std::any_of(patches_.begin(), patches_.end(), [](const Patch& patch) { return !patch.part.empty(); });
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
  if (name == "0") return 0;  // not the beginning of 0001-….patch
  for (size_t step = 1; step <= size(); ++step)
    if (patch(step).rfind(name, 0) == 0) return step;
  if (is_number(name) && std::stoul(name) <= size()) return std::stoul(name);
  fail(ErrorKind::input, "{}: neither part nor patch of {} ({} patches)", name, series_, size());
}

std::string BisectLine::key() const {
  std::string all;
  for (const Patch& patch : patches_) all += read_file(patch.file);
  return key_of_patches(patches_.size(), all);
}

bool BisectLine::has_key(const std::string& stored) const {
  if (stored == key()) return true;
  // Earlier releases took the key of a folder from its files as they are, not from the diffs in them.
  std::set<fs::path> files;
  std::error_code no_folder;
  for (const fs::directory_entry& entry : fs::directory_iterator(series_, no_folder))
    if (entry.path().extension() == ".patch" || entry.path().extension() == ".diff")
      files.insert(entry.path());
  std::string all;
  for (const fs::path& file : files)
    if (const std::string text = read_file(file); ("\n" + text).find("\n+++ ") != std::string::npos)
      all += text;
  return stored == key_of_patches(patches_.size(), all);
}

const StepKernel& BisectLine::build(size_t step, std::FILE* say) {
  if (const auto at = kernels_.find(step); at != kernels_.end()) return at->second;
  // All prefixes of a series share the vmlinux of the whole series. A series file with two parts, split after
  // this step, is enough to get the modules of the step.
  std::string text = "# every prefix has the fixes\n";
  for (size_t i = 0; i < size(); ++i) {
    if (i == 0) text += step == 0 ? "# part all: all\n" : "# part here: up to this step\n";
    if (i == step && step > 0) text += "# part rest: the rest\n";
    text += patches_[i].file.native() + "\n";
  }
  std::error_code ignored;
  fs::create_directories(dir_, ignored);
  const fs::path series = dir_ / fmt::format("series-{}", step);
  write_file(series, text);
  const std::string link = bisect_link(std::to_string(step));
  for (const std::string& name : {link, KernelRef(link).with_prefixes().name()})
    links_.push_back(KernelRef(name).dir(repository_));
  SeriesBuild(repository_, series.native(), stop_, link).build(flavour_, say);
  StepKernel kernel;
  kernel.name = KernelRef(flavour_).with_variant(fs::path(patch(step)).stem().native()).name();
  kernel.build = KernelRef(link).with_prefixes().name();
  const auto prefixes = load_prefixes(KernelRef(kernel.build).dir(repository_), "run the command again");
  kernel.prefix = prefixes.at(step == 0 ? 0 : 1);
  return kernels_.emplace(step, std::move(kernel)).first->second;
}

}  // namespace o2lab
