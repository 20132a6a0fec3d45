// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/line_probes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/files/sha256.h"
#include "base/files/temporary_dir.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "cluster/line_probe_files.h"
#include "kernel/build_record.h"

namespace o2lab {

namespace {

// The script that sets the kprobes on a node.
//
// Each kprobe hit is sent to the host immediately, because the node may die before the case ends. Only the
// first hit of a probe is sent, because a hot line would flood the trace. A trace trigger that disables its
// own event would also drop that first hit. Each address therefore has two probes: o2line_N reports the hit,
// and the trigger of o2once_N then disables o2line_N. This order holds because the newer of two probes runs
// first.
//
// The kernel validates a probe only while its module is loaded, so the script loads the modules temporarily.
// The probes are re-armed when a module is loaded again.
constexpr const char* kKprobeSetupScript = R"(cd /sys/kernel/tracing || exit 0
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

std::set<FileLine> LineProbes::lines_to_locate(const std::vector<ChangedLine>& lines) {
  std::set<FileLine> out;
  for (const ChangedLine& one : lines)
    for (const int line : {one.line, one.statement, one.entry, one.head})
      if (line > 0) out.emplace(one.file, line);
  return out;
}

LineProbes::LineProbes(std::vector<ChangedLine> lines, LineAddresses places)
    : changed_lines_(std::move(lines)), line_addresses_(std::move(places)) {
  for (const ChangedLine& one : changed_lines_)
    if (const auto inlined = line_addresses_.find({one.file, one.head}); inlined != line_addresses_.end())
      line_addresses_[{one.file, one.entry}].insert(inlined->second.begin(), inlined->second.end());
  // The kprobes are limited to kMaxProbes, so they are assigned by priority. Lines with few addresses come
  // first, so that a heavily inlined line does not use up all probes. Among these, function entries come
  // first, because an entry without a hit proves that no line of the function ran.
  std::vector<const std::set<std::string>*> place_sets;
  for (const bool entries : {true, false})
    for (const ChangedLine& one : changed_lines_)
      if (const auto at = line_addresses_.find(entries ? FileLine{one.file, one.entry} : line_to_probe(one));
          at != line_addresses_.end())
        place_sets.push_back(&at->second);
  std::stable_sort(place_sets.begin(), place_sets.end(),
                   [](auto* a, auto* b) { return a->size() < b->size(); });
  for (const std::set<std::string>* place_set : place_sets)
    for (const std::string& place : *place_set)
      if (!place.empty() && probe_numbers_.size() < kMaxProbes) probe_numbers_.emplace(place, 0);
  size_t next = 0;
  for (auto& [place, number] : probe_numbers_) number = next++;
}

FileLine LineProbes::line_to_probe(const ChangedLine& line) const {
  return {line.file, line_addresses_.contains({line.file, line.line}) ? line.line : line.statement};
}

std::string LineProbes::kprobe_setup_script() const {
  std::set<std::string> modules;
  // Offsets are grouped by function, so that the script names each function only once.
  std::string places, last;
  for (const auto& [place, number] : probe_numbers_) {
    modules.insert(place.substr(0, place.find(':')));
    const size_t offset = place.find('+') + 1;
    if (place.substr(0, offset) != last)
      places += fmt::format("\nprintf '{}%s\\n'", last = place.substr(0, offset));
    places += " " + place.substr(offset);
  }
  return fmt::format(fmt::runtime(kKprobeSetupScript),
                     fmt::arg("modules", fmt::format("{}", fmt::join(modules, " "))),
                     fmt::arg("places", "{" + places + "\n} >/run/o2line.places"));
}

fs::path LineProbes::copy_kernel_with_probe_script(const fs::path& kernel_dir) const {
  const std::string text = kprobe_setup_script();
  const std::string suffix = "-probes-" + sha256_of(text).substr(0, 12);
  fs::path out = kernel_dir.native() + suffix;
  if (fs::exists(out / "build.json")) return out;
  const TemporaryDir scratch(kernel_dir.parent_path() / "input");
  const fs::path copy_dir = scratch.path() / "kernel";
  fs::copy(kernel_dir, copy_dir, fs::copy_options::recursive | fs::copy_options::create_hard_links);
  write_file(copy_dir / kLineProbeScript, text);
  // VM checkpoints are cached by the kernel's hash, so the copy with the probe script needs a different hash.
  nlohmann::json info = nlohmann::json::parse(read_file(copy_dir / "build.json"));
  info["hash"] = parse_build_record(info).hash + suffix;
  write_file(copy_dir / "build.json", json_text(info, 2) + "\n");
  std::error_code created_concurrently;
  fs::rename(copy_dir, out, created_concurrently);
  return out;
}

void LineProbes::add_probe_log(const std::string& test, const std::string& log) {
  for (const std::string& line : split_lines(log)) {
    std::istringstream words(line);
    std::string word;
    size_t number = 0;
    if (!(words >> word >> number)) continue;
    if (word == "set") installed_probes_.insert(number);
    if (word == "refused") rejected_probes_.insert(number);
    if (word == "hit") cases_by_probe_hit_[number].insert(test);
  }
}

void LineProbes::add_probe_logs_from_dir(const std::string& test, const fs::path& dir) {
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
    if (entry.path().extension() == kLineProbeLogExtension) add_probe_log(test, read_file(entry.path()));
}

bool LineProbes::collect_hits(const FileLine& line, std::set<std::string>& cases) const {
  const auto places = line_addresses_.find(line);
  if (places == line_addresses_.end()) return false;
  bool all = true;
  for (const std::string& place : places->second) {
    const auto number = probe_numbers_.find(place);
    if (number == probe_numbers_.end() || !installed_probes_.contains(number->second) ||
        rejected_probes_.contains(number->second))
      all = false;
    if (number == probe_numbers_.end() || !cases_by_probe_hit_.contains(number->second)) continue;
    const std::set<std::string>& hit = cases_by_probe_hit_.at(number->second);
    cases.insert(hit.begin(), hit.end());
  }
  return all;
}

std::vector<LineCoverage> LineProbes::coverage() const {
  std::vector<LineCoverage> out;
  std::map<FileLine, std::set<std::string>> callers;
  for (const ChangedLine& line : changed_lines_) {
    LineCoverage& run = out.emplace_back();
    std::set<std::string> cases;
    run.changed_line = line;
    run.fully_probed = collect_hits(line_to_probe(line), cases);
    run.executing_cases.assign(cases.begin(), cases.end());
    if (line.entry > 0) callers[{line.file, line.entry}].merge(cases);
  }
  for (LineCoverage& run : out) {
    const FileLine entry{run.changed_line.file, run.changed_line.entry};
    std::set<std::string>& cases = callers[entry];
    run.function_never_called = collect_hits(entry, cases) && cases.empty();
    run.fully_probed = run.fully_probed || run.function_never_called;
    run.cases_entering_function.assign(cases.begin(), cases.end());
  }
  return out;
}

}  // namespace o2lab
