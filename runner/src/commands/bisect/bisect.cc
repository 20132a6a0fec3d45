// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect: turns the options or a stored bisection into a request, and builds the kernel of each step.
#include "commands/bisect/bisect.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/error.h"
#include "base/paths.h"
#include "base/pattern.h"
#include "cli/case_names.h"
#include "cli/prepare_run.h"
#include "cluster/module_swap.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_strategy.h"
#include "run/run_trials.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

const RegisteredCase& only_case_matching(const std::string& name) {
  const RegisteredCase* out = nullptr;
  for (const RegisteredCase& one : all_cases()) {
    if (!wildcard_matches(name, one.full_name())) continue;
    if (out != nullptr)
      fail(ErrorKind::input, "{}: more than one case matches: name exactly one case to bisect", name);
    out = &one;
  }
  if (out == nullptr) reject_unmatched_pattern(name);
  return *out;
}

BisectRequest new_bisect_request(const BisectOptions& options, const RegisteredCase& one,
                                 const std::string& kernel, const BisectLine& line) {
  BisectRequest request;
  request.test = one.full_name();
  request.kernel = kernel;
  request.topology = options.run.topology;
  if (const char* source = std::getenv("KERNEL_SRC"); source != nullptr && *source != '\0')
    request.source = fs::exists(source) ? fs::absolute(source).native() : source;  // a path or a version
  request.series = line.series();
  request.key = line.key();
  request.fix = options.find == "fix";
  request.parts_only = options.parts_only;
  request.confidence = options.confidence;
  request.background = options.background;
  request.give_up = options.give_up;
  request.symptom = options.symptom;
  request.seed = options.run.seed;
  const auto end = [&](const std::string& name, size_t otherwise) {
    return name.empty() ? otherwise : line.find(name);
  };
  request.low = end(request.fix ? options.bad : options.good, 0);
  request.high = end(request.fix ? options.good : options.bad, line.size());
  if (request.low >= request.high)
    fail(ErrorKind::input, "{} is not before {}: {}", line.name(request.low), line.name(request.high),
         request.fix ? "a fix comes after --bad and up to --good"
                     : "a defect comes after --good and up to --bad");
  return request;
}

int run_bisect_trials(BisectStrategy& strategy, const BisectRequest& request, RunOptions options,
                      const StopFd& stop) {
  const StepKernel* first = strategy.build_first_kernel();
  if (first == nullptr) {  // a resumed bisection was already complete, or no step can be tested
    std::string line;
    const Strategy::Conclusion conclusion = strategy.conclude_search(line);
    if (!conclusion.remark.empty()) fmt::print(stderr, "o2lab: {}\n", conclusion.remark);
    return stop.raised() ? kInterrupted : conclusion.code.value_or(1);
  }
  options.flavour = first->build;
  options.topology = request.topology;
  options.seed = request.seed;
  options.max_shrink_tries = 0;
  return run_trials(strategy, options, {}, stop);
}

}  // namespace

int run_bisect(const BisectOptions& options, const StopFd& stop) {
  if (options.resume.empty() && options.patterns.size() != 1)
    fail(ErrorKind::input, "o2lab bisect CASE: name one case");
  prepare_run(options.run, stop);
  RunOptions run = options.run;
  run.run_id = new_run_id();
  const fs::path run_dir = run.results_dir / run.run_id;

  std::optional<BisectRecord> record;
  if (!options.resume.empty()) record = BisectRecord::read(options.resume);
  const RegisteredCase& one = only_case_matching(record ? record->request().test : options.patterns.front());
  const std::string series = record ? record->request().series : options.series;
  const std::string kernel = record ? record->request().kernel : effective_flavour(one.spec, run.flavour);
  const KernelBuilder builder(run.repository, stop,
                              record ? std::optional(record->request().source) : std::nullopt);
  BisectLine line = BisectLine::read(builder, series, kernel);
  BisectLinks links(run.repository);
  if (record) {
    if (!line.has_key(record->request().key))
      fail(ErrorKind::input, "{}: {} has other patches now: start a new bisection", options.resume, series);
    record->move_to(run_dir);
  } else {
    record.emplace(run_dir, new_bisect_request(options, one, kernel, line));
  }
  const BisectRequest request = record->request();
  line.end_at(request.high);
  if (!one.spec.kernels.empty())
    fail(ErrorKind::input, "{}: cannot be bisected, because it runs different kernels on its nodes",
         request.test);
  require_image(run, request.topology, one.spec);

  fs::create_directories(run_dir);
  // Update the link `latest` now, because the user may interrupt the builds before any node runs.
  update_latest_run_link(run.results_dir, run_dir.filename());
  record->log(fmt::format("{}: searching for the {} from {} to {}, with {:.4g} % confidence; {}",
                          request.test, request.fix ? "fix" : "defect", line.name(request.low),
                          line.name(request.high), 100 * request.confidence, run_dir.native()));
  const auto build_step = [&](size_t patches, std::FILE* progress) {
    const KernelRef link = links.add(std::to_string(patches));
    builder.build_first_patches(kernel, line.patches(), patches, run_dir / "bisect", link, progress);
    const KernelRef build = link.with_prefixes();
    const auto prefixes = load_module_prefixes(build.dir(run.repository), "run the command again");
    return StepKernel{KernelRef(kernel).with_variant(fs::path(line.patch(patches)).stem()).name(),
                      build.name(), prefixes.at(patches == 0 ? 0 : 1).number == 0 ? 0 : 1};
  };
  BisectStrategy strategy(one, line, std::move(*record), build_step, options.run, run_dir, stop);
  return run_bisect_trials(strategy, request, run, stop);
}

}  // namespace o2lab
