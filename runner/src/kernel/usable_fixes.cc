// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/usable_fixes.h"

#include <fmt/ranges.h>

#include "kernel/build_record.h"

namespace o2lab {

FixNumbers left_out_fixes_of(const fs::path& kernel_dir) {
  const BuildRecord record = read_build_record(kernel_dir);
  return FixNumbers(record.left_out_fixes.begin(), record.left_out_fixes.end());
}

std::string fix_numbers_text(const FixNumbers& numbers) {
  return fmt::to_string(fmt::join(numbers, " "));
}

FixNumbers build_with_same_fixes(FixNumbers left_out, const BuildWithoutFixes& build_base,
                                 const BuildWithoutFixes& build_change) {
  const auto loses_further_fixes = [&](const BuildWithoutFixes& build) {
    const size_t before = left_out.size();
    left_out.merge(build(left_out));
    return left_out.size() > before;
  };
  while (loses_further_fixes(build_base) && loses_further_fixes(build_change)) continue;
  return left_out;
}

bool is_try_kernel_with_fixes(const std::string& kernel) {
  return kernel.starts_with("try-fixes-");
}

}  // namespace o2lab
