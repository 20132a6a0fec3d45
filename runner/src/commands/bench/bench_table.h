// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/statistics.h"

namespace o2lab {

/// One line of the performance table: a value per round, and the goal.
struct BenchFigure {
  std::string name;  ///< "a / b" for a ratio; "…_s" for a time in seconds
  double goal = 0;
  std::vector<double> values = {};  ///< one per round; empty if it could not be measured
  bool bound = false;               ///< the goal applies to every round instead of the median
  std::string missing = {};         ///< why there are no values, and what to do

  bool measured() const { return !values.empty(); }
  double ratio() const { return median(values); }
  double smallest() const;
  double largest() const;
  /// True if the goal is met or nothing was measured.
  bool ok() const;
};

/// Table as text, with a heading and one line per figure.
std::string bench_table(const std::vector<BenchFigure>& figures);
/// `[{"name","ratio","min","max","n","goal"}]`; figures that were not measured are left out.
nlohmann::ordered_json bench_json(const std::vector<BenchFigure>& figures);

/// CPU time of the runner divided by that of its QEMUs, from a finished run; not measured if the run has no
/// such values.
BenchFigure runner_cpu_figure(const RunResult& run);
/// For each interval with an upper bound: measured time divided by the bound. One figure per case and
/// interval name, one value per measurement.
std::vector<BenchFigure> bound_figures(const RunResult& run);

}  // namespace o2lab
