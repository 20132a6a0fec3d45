// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_syntax.h"

#include <algorithm>
#include <cctype>
#include <tuple>

namespace o2lab {

namespace {

constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

std::string without_spaces(std::string_view text) {
  std::string out(text);
  std::erase_if(out, [](unsigned char c) { return std::isspace(c) != 0 || c == '\\'; });
  return out;
}

/// Returns the first identifier in the text of a command. Bash keeps this identifier unchanged when it
/// reformats the command for BASH_COMMAND.
std::string_view first_identifier_of_command(std::string_view command) {
  return command.substr(0, std::max<size_t>(1, command.find_first_not_of(kNameCharacters)));
}

}  // namespace

bool is_assignment(std::string_view word) {
  const size_t end = word.find_first_not_of(kNameCharacters);
  return end != 0 && end != std::string_view::npos && (word[end] == '=' || word.substr(end, 2) == "+=");
}

std::vector<ScriptSyntax::Match> ScriptSyntax::find_command(int line, std::string_view command) const {
  const std::string wanted = without_spaces(command);
  std::vector<Match> best;
  std::tuple<bool, ptrdiff_t, bool> best_score;
  for (const ScriptPipeline& pipeline : pipelines) {
    const bool on_line = pipeline.first_line <= line && line <= pipeline.last_line;
    // A pipeline inside `$(…)` may match on any line, because there bash's LINENO counts the lines of the
    // reformatted command and not those of the script.
    if (!on_line && !pipeline.in_substitution) continue;
    for (size_t i = 0; i < pipeline.stages.size(); ++i) {
      const ScriptCommand& stage = pipeline.stages[i];
      if (stage.words.empty() ||
          first_identifier_of_command(stage.words.front()) != first_identifier_of_command(command))
        continue;
      const std::string text = without_spaces(stage.text);
      if (!on_line && text != wanted) continue;
      const std::tuple score(on_line, std::ranges::mismatch(text, wanted).in1 - text.begin(), text == wanted);
      if (best.empty() || score > best_score) {
        best.clear();
        best_score = score;
      }
      if (score == best_score) best.push_back({&pipeline, i});
    }
  }
  return best;
}

}  // namespace o2lab
