// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the result of `o2lab triage` for a terminal and for scripts.
#pragma once

#include <nlohmann/json.hpp>

#include "commands/triage/diagnosis.h"

namespace o2lab {

std::string diagnosis_text(const Diagnosis& diagnosis);
nlohmann::json diagnosis_json(const Diagnosis& diagnosis);

}  // namespace o2lab
