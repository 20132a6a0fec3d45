// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the signatures of known bugs in the messages of a node.
#pragma once

#include <array>
#include <cstdint>

#include "triage/log_signature.h"
#include "triage/node_summary.h"
#include "triage/phrase_set.h"

namespace o2lab {

/// The patterns of all signatures, which the matchers of all nodes share.
struct SignatureIndex {
  /// The three lists of a LogSignature.
  enum Scope { kReport, kBlocked, kLines, kScopes };
  struct Patterns {
    PhraseSet set;
    std::vector<size_t> signature_of_pattern;
    std::vector<std::vector<size_t>> of_signature;  ///< without the patterns of `unless`
  };

  explicit SignatureIndex(const std::vector<LogSignature>& signatures);
  std::array<Patterns, kScopes> scopes;
};

class SignatureMatcher {
 public:
  explicit SignatureMatcher(const SignatureIndex& index) : index_(index) {}

  /// Starts the next report or stack. The earlier lines of this scope no longer count.
  void begin(SignatureIndex::Scope scope) { progress_[scope].last_match.clear(); }
  /// `evidence` is recorded if the line completes a list of patterns.
  void feed(SignatureIndex::Scope scope, std::string_view line, const LogEntry& evidence);
  /// Returns the signatures that have matched, and forgets all lines.
  std::vector<SignatureMatch> take_matches();

 private:
  struct Progress {
    uint64_t position = 0;
    std::map<size_t, std::pair<uint64_t, std::string>> last_match;  ///< position and time by pattern
    std::map<size_t, LogEntry> completed;                           ///< by signature
  };
  const SignatureIndex& index_;
  std::array<Progress, SignatureIndex::kScopes> progress_;
};

}  // namespace o2lab
