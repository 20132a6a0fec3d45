// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises the findings of bugs that are already known: from their records, or from the same run.
#pragma once

#include <vector>

#include "base/fd.h"
#include "bugs/bug.h"
#include "fuzz/program.h"

namespace o2lab {

/// A predicate for one bug. lab/docs/dev/fuzzer.md documents the fields. In `volume` and `operations`, an
/// element may list alternatives, as in "clone|reflink". An operation may be followed by a space and a
/// regular expression for its settings and circumstances (fuzz/file_sketch.h, fuzz/hazards.h).
struct KnownFuzzBug {
  std::string bug;
  std::string file_system;
  std::string symptom;  ///< empty: no finding matches, and every program omits the trigger
  std::string detail = {};
  std::vector<std::string> volume = {};
  std::vector<std::string> operations = {};
  std::string origin = {};  ///< if not empty, the FuzzFinding::origin of an earlier finding of the run
  bool same_file = false;   ///< the finding must be in the trigger's file, or in a copy or another name of it

  /// Returns whether the program has the volume and the operations of the bug.
  bool may_occur_in(const FuzzProgram& program) const;
  /// Returns whether each occurrence costs the volume or the nodes, and has a trigger that can be avoided.
  bool is_costly() const;
  bool has_symptom(const std::string& text) const;
  bool matches(const FuzzProgram& program, const FuzzFinding& finding) const;
  /// Returns the program without the first of `operations`. If that still fails, it shows another bug.
  FuzzProgram without_trigger(const FuzzProgram& program) const;
  /// Returns whether the symptom is the failure of the trigger itself, which no program without it can show.
  bool is_failure_of_trigger(const FuzzFinding& finding) const;
};

/// Reads a file in the format of cases/fuzz-known.toml. Throws ErrorKind::input.
std::vector<KnownFuzzBug> load_known_fuzz_bugs(const fs::path& file);
/// Returns the predicates of `bugs`, and those that the user has added to cases/fuzz-known.toml.
std::vector<KnownFuzzBug> known_fuzz_bugs_of(const std::vector<Bug>& bugs);

/// Removes the triggers of the bugs without a symptom, and with `costly_too` those of crashes and hangs.
/// Returns the bugs whose triggers the program had.
std::set<std::string> remove_known_triggers(FuzzProgram& program, const std::vector<KnownFuzzBug>& known,
                                            bool costly_too);
/// Removes the triggers of the bugs without a symptom from a program that keeps its files. A file may then be
/// shorter than the program assumes, and fsck reports space past EOF as damage, so such preallocations go
/// too.
std::set<std::string> remove_triggers_and_space_past_eof(FuzzProgram& program,
                                                         std::vector<KnownFuzzBug> known);

/// Returns a predicate for the bug that the shrunk `program` shows with one of `symptoms`.
KnownFuzzBug describe_fuzz_bug(const std::string& name, const FuzzProgram& program,
                               const std::vector<std::string>& symptoms);

/// Escapes `text` for use in a regular expression.
std::string regex_for_literal(std::string_view text);

}  // namespace o2lab
