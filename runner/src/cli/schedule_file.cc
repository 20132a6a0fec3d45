// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/schedule_file.h"

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/user_text.h"

namespace o2lab {

Schedule read_fault_schedule(const fs::path& file) {
  const std::string text = read_user_text_file(file, size_limit::kConfiguration);
  try {
    return schedule_from_json(parse_json(text));
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}", file.native(), error.what());
  } catch (const Error& error) {
    fail(error.kind(), "{}: {}", file.native(), error.what());
  }
}

}  // namespace o2lab
