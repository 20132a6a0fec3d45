// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/baseline_option.h"

#include "base/files/paths.h"
#include "base/text/option_words.h"
#include "base/text/pattern.h"

namespace o2lab {

BaselineKind baseline_kind_in(const std::vector<std::string>& arguments) {
  const std::string value = option_value(arguments, "--baseline").value_or("");
  if (value == "unpatched") return BaselineKind::unpatched;
  if (value.ends_with(".tsv")) return BaselineKind::stored_results;
  // The user may have renamed the file, or may pass it through a pipe.
  static const Pattern kernel_file(R"(^(vmlinu[xz]|bzImage)|\.(d?deb|rpm|tar(\.[a-z0-9]+)?|t[gbx]z2?)$)");
  std::error_code ignored;
  const bool is_other_file = fs::exists(value, ignored) && !fs::is_directory(value, ignored) &&
                             !kernel_file.find_first(fs::path(value).filename().native());
  return is_other_file && option_value(arguments, "--xfstests") ? BaselineKind::stored_results
                                                                : BaselineKind::kernel;
}

}  // namespace o2lab
