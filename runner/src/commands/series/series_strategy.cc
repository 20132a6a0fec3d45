// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/series/series_strategy.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/text/valid_text.h"
#include "cli/cases/last_durations.h"
#include "commands/series/matrix_svg.h"
#include "kernel/kernel_ref.h"
#include "report/formats/terminal_text.h"
#include "report/text/setup_text.h"
#include "report/text/summary_line.h"
#include "run/first_lines.h"
#include "run/kernel_choice.h"

namespace o2lab {

Rounds::Cases cases_for_series(Rounds::Cases selected) {
  if (selected.empty())
    fail(ErrorKind::input, "series: no case is selected: name a case, or use --selection all");
  std::erase_if(selected, [](const RegisteredCase* one) { return !one->spec.kernels.empty(); });
  if (selected.empty())
    fail(
        ErrorKind::input,
        "series: every selected case chooses the kernels of its nodes, so none can test the series: select other cases");
  return selected;
}

SeriesStrategy::SeriesStrategy(const SeriesOptions& options, const Rounds::Cases& cases,
                               std::vector<ModulePrefix> prefixes, std::map<std::string, KernelBuild> builds)
    : options_(options), progress_stream_(options.progress_stream()), builds_(std::move(builds)) {
  matrix_.prefixes = std::move(prefixes);
  Rounds::Cases with_cells;
  for (const RegisteredCase* one : cases) {
    const std::string& flavour = effective_flavour(one->spec, options_.run.flavour);
    MatrixRow row{
        one->full_name(), flavour, tested_part(builds_.at(flavour), one->spec), one->spec.from_part, {}};
    rows_.push_back({one->spec.name});
    row.cells.resize(matrix_.prefixes.size());
    for (size_t i = 0; i < row.cells.size(); ++i) {
      row.cells[i].reason = skip_reason(row, i);
      if (row.cells[i].reason.empty()) rows_.back().pending.push_back(i);
    }
    if (!rows_.back().pending.empty()) with_cells.push_back(one);
    matrix_.rows.push_back(std::move(row));
  }
  const auto expected = [this, duration_of = recorded_durations(options_.run)](const RegisteredCase& one) {
    return duration_of(one) * std::ssize(rows_[row_index_of(one.full_name())].pending);
  };
  row_scheduler_.emplace(with_cells,
                         Rounds::Options{.workers = options_.jobs, .expected_duration = expected});
}

size_t SeriesStrategy::row_index_of(const std::string& test) const {
  return static_cast<size_t>(std::ranges::find(matrix_.rows, test, &MatrixRow::name) - matrix_.rows.begin());
}

std::string SeriesStrategy::skip_reason(const MatrixRow& row, size_t prefix) const {
  if (expectation_for(matrix_, row, prefix) == CellExpectation::not_run)
    return fmt::format("the case needs part {}", row.from_part);
  const std::string& part = matrix_.prefixes[prefix].part;
  if (!options_.selected_parts.empty() &&
      std::find(options_.selected_parts.begin(), options_.selected_parts.end(), part) ==
          options_.selected_parts.end())
    return "not selected by --at";
  if (options_.only_boundary_cells && !is_boundary_cell(matrix_, row, prefix))
    return "not selected by --edges";
  return {};
}

void SeriesStrategy::on_start(WorkerPool& pool) {
  std::vector<Trial> trials;
  for (size_t at = 0; at < rows_.size(); ++at)
    if (!rows_[at].pending.empty())
      trials.push_back({.test = matrix_.rows[at].name,
                        .kernel = KernelRef(matrix_.rows[at].flavour).with_prefixes().name()});
  print_first_lines(pool, options_.run, trials, progress_stream_);
  for (const ModulePrefix& prefix : matrix_.prefixes)
    fmt::print(progress_stream_, "  {:>6}  {}\n", prefix.part, prefix.title);
}

Trial SeriesStrategy::start_next_cell(size_t at) {
  Row& row = rows_[at];
  const size_t prefix = row.pending.front();
  row.pending.pop_front();
  row.paused = false;
  ++started_cells_;
  return {.test = matrix_.rows[at].name,
          .kernel = KernelRef(matrix_.rows[at].flavour).with_prefixes().name(),
          .prefix = static_cast<int>(prefix),
          .boots = options_.reboot_for_each_cell,
          .as = row.case_name + "/" + matrix_.prefixes[prefix].part,
          .known_red = expectation_for(matrix_, matrix_.rows[at], prefix) == CellExpectation::fail};
}

std::optional<Trial> SeriesStrategy::next_trial(const Trial* last) {
  if (last != nullptr && rows_[row_index_of(last->test)].paused)
    return start_next_cell(row_index_of(last->test));
  for (size_t at = 0; at < rows_.size(); ++at)
    if (rows_[at].paused) return start_next_cell(at);  // the worker of this row has died
  const std::optional<Rounds::Slot> slot = row_scheduler_->next();
  if (!slot) return std::nullopt;
  return start_next_cell(row_index_of(slot->one->full_name()));
}

std::optional<Progress> SeriesStrategy::progress() const {
  int total = started_cells_;
  for (const Row& row : rows_) total += static_cast<int>(row.pending.size());
  return Progress{finished_cells_, total};
}

void SeriesStrategy::on_result(const Trial& trial, CaseResult& result) {
  const size_t at = row_index_of(trial.test);
  const auto prefix = static_cast<size_t>(trial.prefix);
  ++finished_cells_;
  rows_[at].paused = !rows_[at].pending.empty();
  if (!rows_[at].paused) row_scheduler_->on_end(trial.test, 0, result.waited());
  MatrixRow& row = matrix_.rows[at];
  result.flavour = row.flavour;
  row.cells[prefix] = cell_of(result);
  result = judge_cell(matrix_, row, prefix, std::move(result));
  const std::string unexpected = cell_error(matrix_, row, prefix);
  const MatrixCell& cell = row.cells[prefix];
  print_wrapped(progress_stream_, "[{:>6}] {:<4} {:>8}  {}{}\n", matrix_.prefixes[prefix].part,
                name_of(cell.state), human(cell.duration), row.name,
                !unexpected.empty()                     ? "  UNEXPECTED: " + unexpected
                : cell.state == MatrixCell::State::skip ? "  " + cell.reason
                : cell.state == MatrixCell::State::fail ? "  fails as expected before part " + row.part
                                                        : "");
}

Strategy::Conclusion SeriesStrategy::conclude(WorkerPool& pool) {
  for (MatrixRow& row : matrix_.rows)
    for (MatrixCell& cell : row.cells)
      if (cell.state == MatrixCell::State::skip && cell.reason.empty()) cell.reason = pool.stop_reason();
  std::vector<CaseResult>& results = pool.result().cases;
  std::ranges::stable_sort(results, {}, [this](const CaseResult& one) {
    return row_index_of(one.suite + "." + one.name.substr(0, one.name.rfind('/')));
  });
  const VerdictCounts counts = count_results(results);
  const std::string json = json_text(matrix_json(matrix_), 2) + "\n";
  if (options_.json) fmt::print("{}", json);
  const bool unexpected = !cell_errors(matrix_).empty() || counts.failed > 0;
  // Replace the per-case kernel lines by one line per flavour, because the matrix shows the prefix of each
  // cell.
  RunSetupDescription setup = describe_run_setup(pool.result());
  setup.kernels.clear();
  for (const auto& [flavour, build] : builds_)
    setup.kernels.push_back({kernel_label(flavour, describe(build)), ""});
  return {.code = unexpected           ? 1
                  : counts.passed == 0 ? 4
                                       : 0,
          .files = {{"matrix.json", json}},
          .html_section = matrix_html(matrix_),
          .print_summary = false,
          .text = fmt::format("\n{}{}run       {}\n{}\n", matrix_text(matrix_), run_setup_summary_text(setup),
                              (pool.run_dir() / "index.html").native(), summary_line(counts)),
          .out = progress_stream_,
          .headline = unexpected ? "The series has unexpected results" : ""};
}

}  // namespace o2lab
