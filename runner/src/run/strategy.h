// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdio>
#include <map>
#include <optional>
#include <string>

#include "judge/result.h"
#include "worker/trial.h"

namespace o2lab {

class WorkerPool;

/// What a command wants to know. Labs take their trials from it, and it hears every result. An Error that
/// next() or take() throws ends the run, with the results so far.
class Strategy {
 public:
  struct Answer {
    std::optional<int> code = {};  ///< exit code; empty: by the verdicts
    bool stands = false;           ///< the code holds even if the lab broke or a report is missing
    std::map<std::string, std::string> files = {};  ///< for the run directory, by name
    std::string section = {};                       ///< HTML for the page, before the cases
    bool summary = true;                            ///< print the summary of the verdicts
    std::string text = {};                          ///< printed last
    std::FILE* out = stdout;                        ///< for both
    std::string remark = {};                        ///< a line for stderr
  };

  virtual ~Strategy() = default;
  /// The first lab is ready. Prints the first line of the run.
  virtual void begin(WorkerPool& labs);
  /// Has the labs run trials until none is left.
  virtual void work(WorkerPool& labs);
  /// Returns work for a free lab, or nothing for now: it asks again after each result and each second while
  /// others work. `last`: the last trial of that lab, whose nodes it may still have; null for a new lab.
  virtual std::optional<Trial> next(const Trial* last) = 0;
  /// Hears the results in the order in which they come. May change what the reports say.
  virtual void take(const Trial& trial, CaseResult& result) = 0;
  /// The labs have ended. May add to labs.result(), from which the reports are written.
  virtual Answer answer(WorkerPool& labs) = 0;
};

}  // namespace o2lab
