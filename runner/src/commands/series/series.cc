// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab series: every case at every prefix of the patch series.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <nlohmann/json.hpp>
#include <set>

#include "base/error.h"
#include "base/valid_text.h"
#include "cli/command.h"
#include "cli/gtest_flags.h"
#include "cli/last_durations.h"
#include "cli/make_ready.h"
#include "cli/selection.h"
#include "commands/series/matrix.h"
#include "commands/series/matrix_svg.h"
#include "kernel/builds.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "report/setup_text.h"
#include "report/summary_line.h"
#include "run/first_lines.h"
#include "run/kernel_choice.h"
#include "run/rounds.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

struct SeriesOptions : CaseChoice {
  RunOptions run = default_run_options();
  std::string series;           ///< empty: SERIES, else that of the repository
  std::vector<std::string> at;  ///< parts after which cases run; empty: all
  bool edges = false;
  int jobs = 1;
  bool fresh = false;
  bool json = false;
};

std::string prefixes_build(const std::string& flavour) {
  return KernelRef(flavour).with_prefixes().name();
}

/// Runs cases at every prefix of the series. A lab runs a row from its first cell to its last, on the same
/// nodes.
class Series : public Strategy {
 public:
  Series(const SeriesOptions& options, const StopFd& stop)
      : options_(options), stop_(stop), say_(options.json ? stderr : stdout) {}

  int run();

  void begin(WorkerPool& labs) override;
  std::optional<Trial> next(const Trial* last) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  struct Row {
    const RegisteredCase* registered = nullptr;
    CaseSpec spec;                 ///< with the kernel flavour of the run filled in
    std::deque<size_t> left = {};  ///< prefixes that have not begun
    bool paused = false;           ///< it has begun, and no lab runs it now
  };

  void make_rows();
  void check_parts(const std::vector<SeriesPart>& parts) const;
  void load();
  size_t index_of(const std::string& test) const;
  /// Returns why a cell does not run; empty if it does.
  std::string left_out(const MatrixRow& row, size_t prefix) const;
  Trial next_cell(size_t at);

  const SeriesOptions& options_;
  const StopFd& stop_;
  std::FILE* say_;  ///< with --json nothing but the matrix goes to stdout
  std::set<std::string> flavours_;
  std::vector<Row> rows_;  ///< same order as in matrix_
  Matrix matrix_;
  std::optional<Rounds> order_;  ///< of the rows
};

void Series::make_rows() {
  refuse_unknown(options_.patterns);
  for (const RegisteredCase& one : all_cases()) {
    // A case that sets the kernels of its nodes says nothing about other kernels.
    if (!is_wanted(options_, one) || !one.spec.kernels.empty()) continue;
    rows_.push_back({&one, one.spec});
    const std::string flavour = flavour_in(one.spec, options_.run.flavour);
    rows_.back().spec.flavour = flavour;
    flavours_.insert(flavour);
    matrix_.rows.push_back({one.full_name(), flavour, one.spec.part, one.spec.from_part, {}});
  }
}

void Series::check_parts(const std::vector<SeriesPart>& parts) const {
  std::vector<std::string> names{"none"};
  for (const SeriesPart& part : parts) names.push_back(part.name);
  for (const std::string& at : options_.at)
    if (std::find(names.begin(), names.end(), at) == names.end())
      fail(ErrorKind::input, "--at {}: the series has no such part: use {}", at, fmt::join(names, ", "));
}

void Series::load() {
  for (const std::string& flavour : flavours_) {
    const fs::path dir = KernelRef(flavour).with_prefixes().dir(options_.run.repository);
    const std::vector<ModulePrefix> prefixes =
        load_prefixes(dir, "run `kernel-config/build.sh --prefixes` with KERNEL=" + flavour);
    if (matrix_.prefixes.empty()) matrix_.prefixes = prefixes;
    if (prefixes.size() != matrix_.prefixes.size())
      fail(ErrorKind::environment, "{}: {} prefixes, the other kernels have {}: was the series changed?",
           dir.native(), prefixes.size(), matrix_.prefixes.size());
  }
  Rounds::Cases with_cells;
  for (size_t at = 0; at < rows_.size(); ++at) {
    const CaseSpec& spec = rows_[at].spec;
    MatrixRow& row = matrix_.rows[at];
    if (!spec.mended_in.empty())
      row.part = tested_part(load_kernel(options_.run.repository, prefixes_build(spec.flavour)), spec);
    row.cells.resize(matrix_.prefixes.size());
    for (size_t i = 0; i < row.cells.size(); ++i) {
      row.cells[i].reason = left_out(row, i);
      if (row.cells[i].reason.empty()) rows_[at].left.push_back(i);
    }
    if (!rows_[at].left.empty()) with_cells.push_back(rows_[at].registered);
  }
  const auto expected =
      [this, of_one = durations_by_name(last_durations(options_.run.results))](const RegisteredCase& one) {
        return of_one(one) * std::ssize(rows_[index_of(one.full_name())].left);
      };
  order_.emplace(with_cells, Rounds::Options{.labs = options_.jobs, .expected = expected});
}

size_t Series::index_of(const std::string& test) const {
  return static_cast<size_t>(std::ranges::find(matrix_.rows, test, &MatrixRow::name) - matrix_.rows.begin());
}

std::string Series::left_out(const MatrixRow& row, size_t prefix) const {
  if (wanted(matrix_, row, prefix) == Wanted::nothing)
    return fmt::format("part {} brings what it needs", row.from_part);
  const std::string& part = matrix_.prefixes[prefix].part;
  if (!options_.at.empty() && std::find(options_.at.begin(), options_.at.end(), part) == options_.at.end())
    return "not among --at";
  if (options_.edges && !is_edge(matrix_, row, prefix)) return "left out by --edges";
  return {};
}

void Series::begin(WorkerPool& labs) {
  std::vector<Trial> trials;
  for (const Row& row : rows_)
    if (!row.left.empty())
      trials.push_back({.test = row.registered->full_name(), .kernel = prefixes_build(row.spec.flavour)});
  print_first_lines(labs, options_.run, trials, say_);
  for (const ModulePrefix& prefix : matrix_.prefixes)
    fmt::print(say_, "  {:>6}  {}\n", prefix.part, prefix.title);
}

Trial Series::next_cell(size_t at) {
  Row& row = rows_[at];
  const size_t prefix = row.left.front();
  row.left.pop_front();
  row.paused = false;
  return {.test = matrix_.rows[at].name,
          .kernel = prefixes_build(row.spec.flavour),
          .prefix = static_cast<int>(prefix),
          .boots = options_.fresh,
          .as = row.spec.name + "/" + matrix_.prefixes[prefix].part,
          .known_red = wanted(matrix_, matrix_.rows[at], prefix) == Wanted::red};
}

std::optional<Trial> Series::next(const Trial* last) {
  if (last != nullptr && rows_[index_of(last->test)].paused) return next_cell(index_of(last->test));
  for (size_t at = 0; at < rows_.size(); ++at)
    if (rows_[at].paused) return next_cell(at);  // its lab has died
  const std::optional<Rounds::Turn> turn = order_->next();
  if (!turn) return std::nullopt;
  return next_cell(index_of(turn->one->full_name()));
}

void Series::take(const Trial& trial, CaseResult& result) {
  const size_t at = index_of(trial.test);
  const auto prefix = static_cast<size_t>(trial.prefix);
  rows_[at].paused = !rows_[at].left.empty();
  if (!rows_[at].paused) order_->ended(trial.test, 0, result.waited());
  MatrixRow& row = matrix_.rows[at];
  result.flavour = row.flavour;
  row.cells[prefix] = cell_of(result);
  result = judge_cell(matrix_, row, prefix, std::move(result));
  const std::string wrong = problem(matrix_, row, prefix);
  const MatrixCell& cell = row.cells[prefix];
  fmt::print(say_, "[{:>6}] {:<4} {:>8}  {}{}\n", matrix_.prefixes[prefix].part, name_of(cell.state),
             human(cell.took), row.name,
             !wrong.empty()                          ? "  WRONG: " + wrong
             : cell.state == MatrixCell::State::skip ? "  " + cell.reason
             : cell.state == MatrixCell::State::fail ? "  red, as it should be before part " + row.part
                                                     : "");
}

Strategy::Answer Series::answer(WorkerPool& labs) {
  for (MatrixRow& row : matrix_.rows)
    for (MatrixCell& cell : row.cells)
      if (cell.state == MatrixCell::State::skip && cell.reason.empty()) cell.reason = labs.stopped();
  std::vector<CaseResult>& results = labs.result().cases;
  std::ranges::stable_sort(results, {}, [this](const CaseResult& one) {
    return index_of(one.suite + "." + one.name.substr(0, one.name.rfind('/')));
  });
  const Counts counts = count(results);
  const std::string json = json_text(matrix_json(matrix_), 2) + "\n";
  if (options_.json) fmt::print("{}", json);
  const bool wrong = !problems(matrix_).empty() || counts.failed > 0;
  // The matrix names the kernel of each cell.
  SetupLines setup = setup_lines(labs.result());
  setup.kernels.clear();
  for (const std::string& flavour : flavours_)
    setup.kernels.push_back(
        {kernel_label(flavour, describe(load_kernel(options_.run.repository, prefixes_build(flavour)))), ""});
  return {.code = wrong                ? 1
                  : counts.passed == 0 ? 4
                                       : 0,
          .files = {{"matrix.json", json}},
          .section = matrix_html(matrix_),
          .summary = false,
          .text = fmt::format("\n{}{}run       {}\n{}\n", matrix_text(matrix_), setup_summary(setup),
                              (labs.run_dir() / "index.html").native(), summary_line(counts)),
          .out = say_};
}

int Series::run() {
  make_rows();
  const KernelBuilder builder(options_.run.repository, stop_);
  check_parts(builder.list_parts(options_.series));
  make_ready(options_.run, stop_);
  const TimePoint started = Clock::now();
  for (const std::string& flavour : flavours_) builder.build_prefixes(flavour, options_.series, say_);
  load();
  fmt::print(say_, "o2lab: modules of {} prefixes for {} in {}\n", matrix_.prefixes.size(),
             fmt::join(flavours_, ", "), human(Clock::now() - started));
  RunOptions run_options = options_.run;
  run_options.shrink = 0;
  run_options.flavour =
      prefixes_build(flavours_.contains(options_.run.flavour) ? options_.run.flavour : *flavours_.begin());
  return run_trials(*this, run_options, {.labs = options_.jobs}, stop_);
}

}  // namespace

static int run_series(const SeriesOptions& options, const StopFd& stop) {
  refuse_gtest_choice("o2lab series");
  return Series(options, stop).run();
}

static void add_series_options(Args& args, SeriesOptions& options) {
  args.add("PATTERN", options.patterns, "Names, * and ? allowed, e.g. 'Locking.*'; default: the selection");
  args.add("--selection", options.selection, "lab-test; all: every case")
      .one_of({"lab-test", "all"})
      .shows_default();
  args.add("--series", options.series,
           "Series file, or folder that holds one; default: SERIES, else kernel-config/patches/series");
  args.add("--at", options.at, "Only after these parts (\"none\": before the first); may be repeated")
      .repeatable();
  args.flag(
      "--edges", options.edges,
      "Only where a case should change, and after the last part: quick, and enough while one patch is being worked on");
  args.add("--jobs", options.jobs, "Run N cases side by side, each with nodes of its own")
      .from(1, 16)
      .shows_default();
  args.flag("--fresh", options.fresh, "Boot the nodes anew for every cell instead of swapping modules");
  args.add("--seed", options.run.seed, "Seed of everything random; default: from the clock");
  args.flag("--json", options.json, "The matrix on stdout; everything else goes to stderr");
  args.footer(
      "The series file groups patches into parts by lines \"# part NAME: TITLE\"; without such lines each\n"
      "patch is a part. A prefix is the series up to the end of a part; the first one, \"none\", is the source\n"
      "without a patch. For every prefix the modules are built (not the kernel: all prefixes share one), put\n"
      "into the running nodes after the ones before are out, and their build ids are compared with what was\n"
      "built; then the case runs. Nodes are booted again only where a case left something in them.\n"
      "\n"
      "A case declares Part(\"NAME\") when it is meant for that part: it must be red at every prefix before,\n"
      "and green from there on. A case without it must be green everywhere; FromPart(\"NAME\") leaves out the\n"
      "prefixes that lack what the case needs. Anything else is an error: exit 1.\n"
      "\n"
      "  o2lab series 'Locking.*'                     all prefixes, a table, index.html with a picture of it\n"
      "  o2lab series --edges --selection all         every case, only around its part\n"
      "  o2lab series --at none --at 05 'Membership.*'\n"
      "  o2lab series --json | jq '.cases'            {\"Suite.Name\": [\"fail\", \"pass\", ...]}\n"
      "\n"
      "The run directory holds matrix.json beside the files of o2lab run; every cell has its folder\n"
      "cases/Suite.Name_PART.");
}

int series_command(Args& args) {
  SeriesOptions options;
  add_run_options(args, options.run);
  add_series_options(args, options);
  if (!args.parse()) return 0;
  choose_cases(options, options.run);
  settle(options.run, args.line());
  return supervised([&](const StopFd& stop) { return run_series(options, stop); });
}

}  // namespace o2lab
