// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/line_probes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/sha256.h"
#include "base/temporary_dir.h"
#include "base/valid_text.h"
#include "cluster/line_probe_files.h"

namespace o2lab {

namespace {

// A hit goes to the host at once, as the node may die before the case ends; but only the first one, or a busy
// line would flood the trace. A trigger that disables its own event also drops that first hit, so a second
// probe at the same place has the trigger. Of two probes the newer one runs first.
// Only a loaded module tells at once whether it takes a probe; probes come back when it is loaded again.
constexpr const char* kSetProbes = R"(cd /sys/kernel/tracing || exit 0
if [ ! -e /run/o2line ]; then
  modprobe -a {modules}
  n=0
  {places}
  while read -r place; do
    if echo "p:o2line/o2once_$n $place" >>kprobe_events && echo "p:o2line/o2line_$n $place" >>kprobe_events
    then echo "set $n"; else echo "refused $n"; fi
    n=$((n + 1))
  done </run/o2line.places >/run/o2line 2>/dev/null
  for module in {modules} {modules}; do modprobe -qr $module 2>/dev/null; done
  while read -r word n; do
    [ $word = set ] || continue
    echo disable_event:o2line:o2line_$n:1 >events/o2line/o2once_$n/trigger &&
      echo 1 >events/o2line/o2line_$n/enable || echo "refused $n"
  done </run/o2line >/run/o2line.late
fi
cat /run/o2line /run/o2line.late
sed -n 's/^ *o2line_\([0-9]*\)  *[1-9].*/hit \1/p' kprobe_profile
)";

}  // namespace

std::set<FileLine> LineProbes::wanted(const std::vector<ChangedLine>& lines) {
  std::set<FileLine> out;
  for (const ChangedLine& one : lines)
    for (const int line : {one.line, one.statement, one.entry, one.head})
      if (line > 0) out.emplace(one.file, line);
  return out;
}

LineProbes::LineProbes(std::vector<ChangedLine> lines, LinePlaces places)
    : lines_(std::move(lines)), places_(std::move(places)) {
  for (const ChangedLine& one : lines_)
    if (const auto inlined = places_.find({one.file, one.head}); inlined != places_.end())
      places_[{one.file, one.entry}].insert(inlined->second.begin(), inlined->second.end());
  // Entries first, as one that is missed tells of a whole function. A line that was inlined everywhere must
  // not take the probes of all others.
  std::vector<const std::set<std::string>*> of_lines;
  for (const bool entries : {true, false})
    for (const ChangedLine& one : lines_)
      if (const auto at = places_.find(entries ? FileLine{one.file, one.entry} : probed_line(one));
          at != places_.end())
        of_lines.push_back(&at->second);
  std::stable_sort(of_lines.begin(), of_lines.end(), [](auto* a, auto* b) { return a->size() < b->size(); });
  for (const std::set<std::string>* of_line : of_lines)
    for (const std::string& place : *of_line)
      if (!place.empty() && numbers_.size() < kMostProbes) numbers_.emplace(place, 0);
  size_t next = 0;
  for (auto& [place, number] : numbers_) number = next++;
}

FileLine LineProbes::probed_line(const ChangedLine& line) const {
  return {line.file, places_.contains({line.file, line.line}) ? line.line : line.statement};
}

std::string LineProbes::script() const {
  std::set<std::string> modules;
  // Each function is named once.
  std::string places, last;
  for (const auto& [place, number] : numbers_) {
    modules.insert(place.substr(0, place.find(':')));
    const size_t offset = place.find('+') + 1;
    if (place.substr(0, offset) != last)
      places += fmt::format("\nprintf '{}%s\\n'", last = place.substr(0, offset));
    places += " " + place.substr(offset);
  }
  return fmt::format(fmt::runtime(kSetProbes),
                     fmt::arg("modules", fmt::format("{}", fmt::join(modules, " "))),
                     fmt::arg("places", "{" + places + "\n} >/run/o2line.places"));
}

fs::path LineProbes::add_to_kernel(const fs::path& kernel_dir) const {
  const std::string text = script();
  const std::string suffix = "-probes-" + sha256_of(text).substr(0, 12);
  fs::path out = kernel_dir.native() + suffix;
  if (fs::exists(out / "build.json")) return out;
  const TemporaryDir scratch(kernel_dir.parent_path() / "input");
  const fs::path part = scratch.path() / "kernel";
  fs::copy(kernel_dir, part, fs::copy_options::recursive | fs::copy_options::create_hard_links);
  write_file(part / kLineProbeScript, text);
  // Checkpoints go by the hash.
  nlohmann::json info = nlohmann::json::parse(read_file(part / "build.json"));
  info["hash"] = info.value("hash", "") + suffix;
  write_file(part / "build.json", json_text(info, 2) + "\n");
  std::error_code made_meanwhile;
  fs::rename(part, out, made_meanwhile);
  return out;
}

void LineProbes::add(const std::string& test, const std::string& log) {
  std::istringstream in(log);
  for (std::string line; std::getline(in, line);) {
    std::istringstream words(line);
    std::string word;
    size_t number = 0;
    if (!(words >> word >> number)) continue;
    if (word == "set") set_.insert(number);
    if (word == "refused") refused_.insert(number);
    if (word == "hit") hits_[number].insert(test);
  }
}

void LineProbes::add_case_dir(const std::string& test, const fs::path& dir) {
  std::error_code never_began;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, never_began))
    if (entry.path().extension() == kLineProbeLog) add(test, read_file(entry.path()));
}

bool LineProbes::collect(const FileLine& line, std::set<std::string>& cases) const {
  const auto places = places_.find(line);
  if (places == places_.end()) return false;
  bool all = true;
  for (const std::string& place : places->second) {
    const auto number = numbers_.find(place);
    if (number == numbers_.end() || !set_.contains(number->second) || refused_.contains(number->second))
      all = false;
    if (number == numbers_.end() || !hits_.contains(number->second)) continue;
    const std::set<std::string>& hit = hits_.at(number->second);
    cases.insert(hit.begin(), hit.end());
  }
  return all;
}

std::vector<LineRun> LineProbes::runs() const {
  std::vector<LineRun> out;
  std::map<FileLine, std::set<std::string>> callers;
  for (const ChangedLine& line : lines_) {
    LineRun& run = out.emplace_back();
    std::set<std::string> cases;
    run.where = line;
    run.measured = collect(probed_line(line), cases);
    run.cases.assign(cases.begin(), cases.end());
    if (line.entry > 0) callers[{line.file, line.entry}].merge(cases);
  }
  for (LineRun& run : out) {
    const FileLine entry{run.where.file, run.where.entry};
    std::set<std::string>& cases = callers[entry];
    run.never_called = collect(entry, cases) && cases.empty();
    run.measured = run.measured || run.never_called;
    run.callers.assign(cases.begin(), cases.end());
  }
  return out;
}

}  // namespace o2lab
