// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON form of a judged step, from which the model can judge it again without nodes.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "model/observation.h"

namespace o2lab::model {

/// All times are in milliseconds.
nlohmann::json step_to_json(const StepRecord& step, const ClusterShape& shape);
ClusterShape shape_from_json(const nlohmann::json& json);
StepRecord step_from_json(const nlohmann::json& json);

}  // namespace o2lab::model
