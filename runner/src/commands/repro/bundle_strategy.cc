// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/bundle_strategy.h"

#include "report/json.h"
#include "report/stored_runs.h"
#include "run/first_lines.h"

namespace o2lab {

BundleStrategy::BundleStrategy(const BundledCase& bundled, const RunOptions& options, int max_runs)
    : bundled_(bundled),
      options_(options),
      max_runs_(static_cast<unsigned>(max_runs)),
      tally_(bundled.name, bundled.failure) {}

void BundleStrategy::on_start(WorkerPool& pool) {
  print_first_lines(pool, options_, {{.test = bundled_.name, .kernel = bundled_.kernel}});
}

std::optional<Trial> BundleStrategy::next_trial(const Trial*) {
  if (started_ == max_runs_ || tally_.is_complete()) return std::nullopt;
  return Trial{.test = bundled_.name, .repetition = started_++, .kernel = bundled_.kernel};
}

void BundleStrategy::on_result(const Trial&, CaseResult& result) {
  tally_.add_result(result);
}

Strategy::Conclusion BundleStrategy::conclude(WorkerPool& pool) {
  pool.result().statistics["sampling"] = "outcome";
  return {.code = tally_.exit_code(),
          .code_is_final = tally_.exit_code() == 0,
          .files = {{kReproductionFileName,
                     pretty_json({{"case", bundled_.name}, {"failure", bundled_.failure}})}},
          .text = pool.interrupted() ? "" : tally_.verdict() + "\n"};
}

}  // namespace o2lab
