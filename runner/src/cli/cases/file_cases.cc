// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/file_cases.h"

#include <algorithm>

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "cli/cases/fix_reproducers.h"

namespace o2lab {

bool is_file_case(const RegisteredCase& one) {
  return contains("/" + one.spec.file, "/cases/fs/");
}

bool is_in_selection_fixes(const RegisteredCase& one) {
  static const std::vector<FixReproducer> reproducers = reproducers_of_fixes(repository_root());
  const std::string name = one.full_name();
  return is_file_case(one) ||
         std::ranges::count(reproducers, name.substr(0, name.find('/')), &FixReproducer::case_name) > 0;
}

}  // namespace o2lab
