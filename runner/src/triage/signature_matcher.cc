// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/signature_matcher.h"

#include <algorithm>

#include "triage/log_time.h"

namespace o2lab {

SignatureIndex::SignatureIndex(const std::vector<LogSignature>& signatures) {
  const auto add = [](Patterns& patterns, const std::vector<std::string>& texts) {
    std::vector<size_t> indices;
    for (const std::string& text : texts) {
      indices.push_back(patterns.set.add(text));
      patterns.signature_of_pattern.push_back(patterns.of_signature.size());
    }
    patterns.of_signature.push_back(std::move(indices));
  };
  for (const LogSignature& signature : signatures) {
    add(scopes[kReport], signature.report);
    add(scopes[kBlocked], signature.blocked);
    for (const std::string& text : signature.unless) {
      scopes[kLines].set.add(text);
      scopes[kLines].signature_of_pattern.push_back(scopes[kLines].of_signature.size());
    }
    add(scopes[kLines], signature.lines);
  }
}

void SignatureMatcher::feed(SignatureIndex::Scope scope, std::string_view line, const LogEntry& evidence) {
  constexpr uint64_t kMaxLineDistance = 20;
  constexpr double kMaxSecondsApart = 600;
  // Such a frame is a leftover of an earlier call.
  if (line.starts_with(" ? ")) return;
  const SignatureIndex::Patterns& patterns = index_.scopes[scope];
  Progress& progress = progress_[scope];
  ++progress.position;
  const auto has_matched = [&](size_t pattern) {
    const auto last = progress.last_match.find(pattern);
    return last != progress.last_match.end() &&
           (scope != SignatureIndex::kLines ||
            (progress.position - last->second.first <= kMaxLineDistance &&
             seconds_between_stamps(last->second.second, evidence.time).value_or(0) <= kMaxSecondsApart));
  };
  for (const size_t pattern : patterns.set.find_in(line)) {
    const size_t signature = patterns.signature_of_pattern[pattern];
    const std::vector<size_t>& required = patterns.of_signature[signature];
    if (std::ranges::count(required, pattern) == 0) {
      for (const size_t cancelled : required) progress.last_match.erase(cancelled);
      progress.completed.erase(signature);
    } else if (!progress.completed.contains(signature)) {
      progress.last_match[pattern] = {progress.position, evidence.time};
      if (std::ranges::all_of(required, has_matched)) progress.completed.emplace(signature, evidence);
    }
  }
}

std::vector<SignatureMatch> SignatureMatcher::take_matches() {
  const auto is_complete = [&](size_t signature) {
    for (size_t scope = 0; scope < progress_.size(); ++scope)
      if (!index_.scopes[scope].of_signature[signature].empty() &&
          !progress_[scope].completed.contains(signature))
        return false;
    return true;
  };
  std::vector<SignatureMatch> out;
  for (const Progress& progress : progress_)
    for (const auto& [signature, evidence] : progress.completed)
      if (is_complete(signature) && std::ranges::count(out, signature, &SignatureMatch::signature) == 0)
        out.push_back({signature, evidence, ""});
  progress_ = {};
  return out;
}

}  // namespace o2lab
