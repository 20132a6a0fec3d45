// SPDX-License-Identifier: GPL-2.0-or-later
// The command line of the mutation tool, which kernel-config/mutants/mutants.sh starts.
#include <cstdlib>

#include "runner/mutants/draw.h"
#include "runner/mutants/driver.h"
#include "runner/mutants/patch.h"

namespace o2lab::mutants {

namespace {

constexpr const char* kUsage = R"(usage: mutants.sh COMMAND
  draw                  draw the missing mutants, and replace those whose site has left the source
  list MUTANTS          print these mutants, for example 1-40 or 3,7
  build                 build the kernel patched@mutants
  export MUTANT         print one mutant as a patch for kernel-config/planted
  run MUTANTS RUN_DIR…  test these mutants with the cases of runs on patched@mutants that had no mutant on
    --prefer PATTERN    try these cases first; may be repeated
    --only PATTERN      use only these cases; may be repeated
    --solo N            try each mutant alone on N cases before it shares runs (default: 1)
    --from-load         turn a mutant on during every set-up that reaches it
    --jobs N            use N labs (default: 1)
    --budget SECONDS    start no case after this time; 0 only prints the table
    --state DIR         keep the journal and the runs here (default: mutants/ in the first RUN_DIR))";

int parse_count(const std::string& option, const std::string& text, int min) {
  const int value = parse_number<int>(text).value_or(-1);
  if (value < min) fail(ErrorKind::input, "{} {}: expected a whole number of at least {}", option, text, min);
  return value;
}

DriverOptions parse_run_options(const std::vector<std::string>& words) {
  DriverOptions out;
  for (size_t at = 2; at < words.size(); ++at) {
    const std::string& word = words[at];
    const auto value = [&] {
      if (++at == words.size()) fail(ErrorKind::input, "{}: the value is missing", word);
      return words[at];
    };
    if (word == "--prefer")
      out.plan.preferred.push_back(value());
    else if (word == "--only")
      out.only.push_back(value());
    else if (word == "--solo")
      out.plan.solo_runs = parse_count(word, value(), 0);
    else if (word == "--from-load")
      out.plan.from_load = true;
    else if (word == "--jobs")
      out.jobs = parse_count(word, value(), 1);
    else if (word == "--budget")
      out.budget_seconds = parse_count(word, value(), 0);
    else if (word == "--state")
      out.state_dir = fs::absolute(value());
    else if (word.starts_with('-'))
      fail(ErrorKind::input, "{}: unknown option: see --help", word);
    else
      out.baselines.push_back(fs::weakly_canonical(word));  // another run may move the link `latest`
  }
  if (out.baselines.empty()) fail(ErrorKind::input, "run: give the directory of a run on patched@mutants");
  if (out.state_dir.empty()) out.state_dir = out.baselines.front() / "mutants";
  return out;
}

Numbers parse_drawn_numbers(const std::string& text, const fs::path& drawn_file) {
  const std::map<int, std::string> drawn = read_drawn(drawn_file);
  Numbers numbers = parse_numbers(text);
  for (const int number : numbers)
    if (!drawn.contains(number)) fail(ErrorKind::input, "{}: no mutant {}", drawn_file.native(), number);
  return numbers;
}

int run_command(const fs::path& root, const std::vector<std::string>& words) {
  const fs::path data = root / "kernel-config/mutants", drawn = data / "drawn.tsv",
                 source = root / "build/mutants/source";
  const auto population = [&] { return read_population(data / "population", source); };
  const std::string command = words.empty() ? "" : words[0];
  const Numbers numbers = words.size() > 1 ? parse_drawn_numbers(words[1], drawn) : Numbers();
  if (command == "run" && !numbers.empty()) {
    DriverOptions options = parse_run_options(words);
    options.plan.mutants = numbers;
    options.program = root / "build/o2lab";
    return measure(options);
  }
  if (command == "draw" && words.size() == 1) {
    complete_draw(population(), drawn);
  } else if (command == "patch" && words.size() == 1) {
    fmt::print("{}", switchable_patch(locate_drawn(population(), drawn), source, data));
  } else if (command == "export" && words.size() == 2 && numbers.size() == 1) {
    fmt::print("{}", plain_patch(locate_drawn(population(), drawn).at(*numbers.begin()), source));
  } else if (command == "list" && words.size() == 2) {
    for (const auto& [number, site] : locate_drawn(population(), drawn))
      if (numbers.contains(number))
        fmt::print("{:3}  {}:{}  {}()  {}: {}\n", number, site.file, site.line, site.function,
                   site.mutation_text(), site.text);
  } else {
    fmt::print(command == "--help" ? stdout : stderr, "{}\n", kUsage);
    return command == "--help" ? 0 : 2;
  }
  return 0;
}

}  // namespace

}  // namespace o2lab::mutants

int main(int argc, char** argv) try {
  const char* root = std::getenv("O2LAB_ROOT");
  return o2lab::mutants::run_command(root == nullptr ? "." : root, {argv + 1, argv + argc});
} catch (const o2lab::Error& error) {
  fmt::print(stderr, "mutants: {}\n", error.what());
  return o2lab::exit_code(error.kind());
} catch (const std::exception& error) {
  fmt::print(stderr, "mutants: {}\n", error.what());
  return 3;
}
