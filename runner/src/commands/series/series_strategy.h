// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab series`: run each case with each prefix of the patch series.
#pragma once

#include <deque>
#include <set>

#include "cli/cases/selection.h"
#include "cli/command.h"
#include "commands/series/matrix.h"
#include "kernel/builds.h"
#include "run/rounds.h"
#include "run/strategy.h"

namespace o2lab {

struct SeriesOptions : CaseChoice {
  RunOptions run = default_run_options();
  /// the series file; if empty, the environment variable SERIES, or else the membership patch series
  std::string series;
  std::vector<std::string>
      selected_parts;                ///< run only the prefixes that end with these parts; empty: all prefixes
  bool only_boundary_cells = false;  ///< run only the cells for which is_boundary_cell() is true
  int jobs = 1;
  bool reboot_for_each_cell = false;  ///< boot the nodes for every cell instead of swapping modules
  bool json = false;

  /// Returns the stream for progress messages. With --json, stdout is reserved for the matrix.
  std::FILE* progress_stream() const { return json ? stderr : stdout; }
};

/// Returns `selected` without the cases that choose the kernels of their nodes, because such a case does not
/// test the prefixes. Throws ErrorKind::input if no case is left.
Rounds::Cases cases_for_series(Rounds::Cases selected);

/// One worker runs a whole row of the matrix, that is, one case with all prefixes, so that it can reuse its
/// nodes.
class SeriesStrategy : public Strategy {
 public:
  /// `builds` has the build with all prefixes (KernelRef::with_prefixes()) for each flavour that `cases` use.
  SeriesStrategy(const SeriesOptions& options, const Rounds::Cases& cases, std::vector<ModulePrefix> prefixes,
                 std::map<std::string, KernelBuild> builds);

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  std::optional<Progress> progress() const override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  struct Row {
    std::string case_name;            ///< the name without the suite
    std::deque<size_t> pending = {};  ///< indices of the prefixes that are still to run
    bool paused = false;              ///< the row has started, but no worker is running it now
  };

  size_t row_index_of(const std::string& test) const;
  /// Returns why a cell does not run; empty if it does.
  std::string skip_reason(const MatrixRow& row, size_t prefix) const;
  Trial start_next_cell(size_t row_index);

  const SeriesOptions& options_;
  std::FILE* const progress_stream_;
  const std::map<std::string, KernelBuild> builds_;
  std::vector<Row> rows_;  ///< the progress of each row of matrix_
  Matrix matrix_;
  int started_cells_ = 0, finished_cells_ = 0;
  std::optional<Rounds> row_scheduler_;  ///< decides which row starts next
};

}  // namespace o2lab
