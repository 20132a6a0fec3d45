// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/bundle_strategy.h"

#include "history/stored_runs.h"
#include "report/formats/json.h"
#include "run/first_lines.h"

namespace o2lab {

BundleStrategy::BundleStrategy(const BundledCase& bundled, const RunOptions& options, int max_runs)
    : bundled_(bundled),
      options_(options),
      max_runs_(static_cast<unsigned>(max_runs)),
      reproduction_(bundled.name, bundled.failure) {}

void BundleStrategy::on_start(WorkerPool& pool) {
  print_first_lines(pool, options_, {{.test = bundled_.name, .kernel = bundled_.kernel}});
}

std::optional<Trial> BundleStrategy::next_trial(const Trial*) {
  if (started_runs_ == max_runs_ || reproduction_.is_complete()) return std::nullopt;
  return Trial{.test = bundled_.name, .repetition = started_runs_++, .kernel = bundled_.kernel};
}

void BundleStrategy::on_result(const Trial&, CaseResult& result) {
  reproduction_.add_result(result);
}

Strategy::Conclusion BundleStrategy::conclude(WorkerPool& pool) {
  pool.result().statistics["sampling"] = "outcome";
  return {.code = reproduction_.exit_code(),
          .code_is_final = reproduction_.exit_code() == 0,
          .files = {{kReproductionFileName,
                     pretty_json({{"case", bundled_.name}, {"failure", bundled_.failure}})}},
          .text = pool.interrupted() ? "" : reproduction_.verdict() + "\n",
          .headline = reproduction_.verdict()};
}

}  // namespace o2lab
