// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the cases of a configuration with `o2lab run`.
#pragma once

#include "commands/nightly/night.h"
#include "judge/accel_and_clock.h"

namespace o2lab {

/// Returns the arguments of `o2lab run` for exactly these cases of a row; without any, for all its cases.
/// `overrides` has options that replace those of the row; an empty value removes the option.
std::vector<std::string> run_arguments_for(const Night& night, const Configuration& row,
                                           const std::vector<std::string>& cases,
                                           const std::map<std::string, std::string>& overrides = {},
                                           const AccelAndClock& of_finding = {});

bool has_unfinished_run(const Night& night, const Configuration& row);

/// Runs the due cases of this shard. With --baseline, then runs those with findings on the base.
ChildResult run_due_cases(Night& night, const Configuration& row);

/// Repeats the failed cases that used to be flaky, until they pass or chance no longer explains the failures.
/// Also repeats those that have failed in an earlier night, and have since run only with another
/// accelerator, clock or shape.
void rerun_undecided_cases(Night& night, const Configuration& row);

}  // namespace o2lab
