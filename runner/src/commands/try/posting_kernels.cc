// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/posting_kernels.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "kernel/lockdep_build.h"

namespace o2lab {

PostingKernels::PostingKernels(KernelBuilder builder, std::string base, bool whole_kernel)
    : builder_(std::move(builder)),
      work_dir_(cache_dir() / "try/work"),
      base_{std::move(base), whole_kernel, work_dir_.path()} {}

PatchFit PostingKernels::apply(const Posting& posting) {
  builder_.apply_posting(base_, posting.dir, stderr);
  auto fit = nlohmann::json::parse(read_file(work_dir() / "applied.json")).get<PatchFit>();
  changed_paths_ = fit.paths;
  return fit;
}

PatchFit PostingKernels::adopt(const BuiltChange& change) {
  has_patches_ = false;
  kernels_ = {{0, base_.name}, {1, change.kernel}};
  PatchFit fit;
  fit.paths = changed_paths_ = change.paths;
  return fit;
}

const std::string& PostingKernels::kernel(size_t patches) {
  if (const auto built = kernels_.find(patches); built != kernels_.end()) return built->second;
  return kernels_[patches] = builder_.build_posting(base_, patches, stderr).name();
}

const std::string& PostingKernels::kernel_with_lockdep(size_t patches) {
  if (const auto built = kernels_with_lockdep_.find(patches); built != kernels_with_lockdep_.end())
    return built->second;
  PostingBase base = base_;
  base.flavour = kLockdepFlavour;
  return kernels_with_lockdep_[patches] = builder_.build_posting(base, patches, stderr).name();
}

FixNumbers PostingKernels::build_without_fixes(size_t patches, const FixNumbers& fixes) {
  const KernelRef built = builder_.build_posting_with_fixes(base_, patches, fixes, stderr);
  kernels_with_fixes_[patches] = built.name();
  return left_out_fixes_of(built.dir(builder_.repository()));
}

FixNumbers PostingKernels::choose_fixes(size_t patches) {
  const auto build_base = [this](const FixNumbers& fixes) { return build_without_fixes(0, fixes); };
  const auto build_change = [&](const FixNumbers& fixes) { return build_without_fixes(patches, fixes); };
  return left_out_fixes_ = build_with_same_fixes(build_change({}), build_base, build_change);
}

const std::string& PostingKernels::kernel_with_fixes(size_t patches) {
  if (!kernels_with_fixes_.contains(patches) &&
      !std::ranges::includes(left_out_fixes_, build_without_fixes(patches, left_out_fixes_))) {
    kernels_with_fixes_.erase(patches);
    fail(ErrorKind::kernel, "the first {} patches conflict with a fix that the whole series allows", patches);
  }
  return kernels_with_fixes_.at(patches);
}

ChangedFunctions PostingKernels::changed_functions(size_t patches) {
  const fs::path patched = KernelRef(kernel(patches)).dir(builder_.repository());
  fs::path base = KernelRef(kernel(0)).dir(builder_.repository());
  if (has_patches_ && !has_comparable_modules(base, patched))
    base = builder_.build_base_with_changed_modules(base_, stderr).dir(builder_.repository());
  return find_changed_functions(base, patched);
}

std::vector<ChangedLine> PostingKernels::lines() const {
  if (!has_patches_) return {};
  return changed_lines(read_file(work_dir() / "changes.diff"),
                       [this](const std::string& file) { return read_file(work_dir() / "new" / file); });
}

std::vector<std::string> PostingKernels::warnings(size_t patches) {
  std::vector<std::string> out;
  const fs::path file = KernelRef(kernel(patches)).dir(builder_.repository()) / "warnings";
  for (const std::string& line : split_lines(read_file_or_empty(file)))
    for (const std::string& path : changed_paths_) {
      const size_t colon = line.find(':');
      if (fs::path(line.substr(0, colon)).filename() != fs::path(path).filename()) continue;
      if (const std::string text = path + line.substr(colon); std::ranges::count(out, text) == 0)
        out.push_back(text);
    }
  return out;
}

std::vector<std::string> PostingKernels::new_warnings(size_t patches) {
  std::vector<std::string> out = warnings(patches);
  // Compare without line numbers, because a patch moves lines.
  for (const std::string& old : warnings(0))
    std::erase_if(
        out, [&](const std::string& line) { return line.ends_with(old.substr(old.find(": warning: "))); });
  return out;
}

}  // namespace o2lab
