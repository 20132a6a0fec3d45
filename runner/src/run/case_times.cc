// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/case_times.h"

#include <algorithm>
#include <functional>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/once_cache.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bugs/bug.h"
#include "caseapi/case_stacks.h"
#include "history/stored_runs.h"
#include "kernel/custom_kernels.h"
#include "stats/statistics.h"
#include "suite/test_result.h"
#include "vm/kvm_approval.h"
#include "vm/node_clock.h"
#include "worker/kvm_choice.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

Duration duration_of_seconds(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

/// Returns `one_run` of each bug.toml, by the name of the reproducer.
std::map<std::string, Duration> times_of_reproducers(const fs::path& repository) {
  std::map<std::string, Duration> out;
  for (const std::string& id : bug_ids(repository)) {
    try {
      const Bug bug = load_bug(repository, id, BugReferences::unchecked);
      out.emplace(bug.case_name, bug.trial_duration);
    } catch (const Error&) {
      continue;  // a run warns of an invalid record
    }
  }
  return out;
}

bool is_long_case(const std::string& name) {
  const RegisteredCase* one = find_case(name);
  return one != nullptr && one->spec.takes_long;
}

/// These cases compute all the time, and look for races.
bool is_fuzzer_or_suite(const CaseSpec& spec) {
  return spec.suite == "Fuzz" || spec.suite == kExternalSuiteName;
}

void add_second_cpu(const RunOptions& options, const RegisteredCase& one) try {
  const Topology topology = topology_of_case(one.spec, options.topology);
  if (topology.vcpus == 1 && topology.requirements.cpus == 0 &&
      too_many_cpus_reason(load_kernel(options.repository, options.flavour), 2).empty())
    modify_case(one.full_name(), [](CaseSpec& spec) { spec.requirements.cpus = 2; });
} catch (const Error&) {
  // If the case runs at all, its attempt reports the error.
}

}  // namespace

double CaseTimes::seconds_with_tcg() const {
  return cpu_seconds + seconds_with_kvm() / ClockSpeed::kMaxSpeed;
}

double CaseTimes::seconds_with_kvm() const {
  return std::max(0.0, lab_seconds - cpu_seconds);
}

CaseTimesByName read_case_times(const fs::path& repository) {
  const fs::path file = repository / "cases/times.tsv";
  CaseTimesByName out;
  if (std::error_code error; !fs::exists(file, error)) return out;
  int number = 0;
  for (const std::string& line : split_lines(read_user_text_file(file, size_limit::kConfiguration))) {
    ++number;
    std::vector<std::string> words = split_words(line);
    if (words.empty() || words[0].starts_with('#')) continue;
    const bool has_all_columns = words.size() == 4;
    words.resize(4);
    const CaseTimes times{parse_number<int>(words[1]).value_or(-1),
                          parse_number<double>(words[2]).value_or(-1),
                          parse_number<double>(words[3]).value_or(-1)};
    const auto is_time = [](double seconds) { return seconds >= 0 && seconds < 1e7; };
    if (!has_all_columns || times.nodes < 0 || !is_time(times.lab_seconds) || !is_time(times.cpu_seconds))
      fail(ErrorKind::input, "{}:{}: expected CASE NODES LAB_SECONDS CPU_SECONDS: correct or remove the line",
           file.native(), number);
    out[words[0]] = times;
  }
  return out;
}

std::vector<StoredTimes> times_in_history(const fs::path& history_file, const std::string& flavour,
                                          const std::string& topology) try {
  if (std::error_code error; !fs::exists(history_file, error)) return {};
  return RunHistory(history_file).recent_times(flavour, topology);
} catch (const Error&) {
  return {};
}

RecordedTimes::RecordedTimes(const fs::path& repository, const fs::path& history_file,
                             const std::string& flavour, const std::string& topology) {
  const auto add_medians = [this](const std::vector<StoredTimes>& results) {
    constexpr size_t kMaxResults = 5;
    std::map<std::string, std::vector<double>> last;
    for (const StoredTimes& one : results)
      if (last[one.name].size() < kMaxResults) last[one.name].push_back(one.host_seconds);
    for (const auto& [name, seconds] : last) durations_.emplace(name, duration_of_seconds(median(seconds)));
  };
  add_medians(times_in_history(history_file, flavour, stored_topology_name(topology)));
  add_medians(times_in_history(history_file));
  const CaseTimesByName table = read_case_times(repository);
  std::vector<double> ratios;
  for (const auto& [name, duration] : durations_)
    for (const std::string& key : {name, name.substr(0, name.find('/'))})
      if (const auto row = table.find(key); row != table.end() && row->second.cpu_seconds > 0) {
        ratios.push_back(to_seconds(duration) / row->second.seconds_with_tcg());
        break;
      }
  constexpr size_t kMinCasesForScale = 10;
  is_scaled_to_host_ = ratios.size() >= kMinCasesForScale;
  const double scale = is_scaled_to_host_ ? median(ratios) : 1;
  for (const auto& [name, times] : table)
    durations_.emplace(name, duration_of_seconds(scale * times.seconds_with_tcg()));
}

RecordedTimes::RecordedTimes(const RunOptions& options)
    : RecordedTimes(options.repository, history_file_of(options.results_dir), options.flavour,
                    options.topology) {}

std::vector<double> RecordedTimes::seconds_of_cases(const std::string& prefix) const {
  std::vector<double> out;
  for (auto at = durations_.lower_bound(prefix); at != durations_.end() && at->first.starts_with(prefix);
       ++at)
    out.push_back(to_seconds(at->second));
  return out;
}

Duration RecordedTimes::expected_duration(const std::string& name) const {
  const std::string base = name.substr(0, name.find('/'));
  for (const std::string& key : {name, base})
    if (const auto found = durations_.find(key); found != durations_.end()) return found->second;
  std::vector<double> similar = seconds_of_cases(base + "/");
  if (similar.empty() && name.starts_with("Bug.")) {
    static OnceCache<fs::path, std::map<std::string, Duration>> cache;
    const std::map<std::string, Duration>& reproducers = cache.get(repository_root(), times_of_reproducers);
    if (const auto found = reproducers.find(base); found != reproducers.end()) return found->second;
  }
  if (similar.empty() && !is_long_case(base))
    similar = seconds_of_cases(base.substr(0, base.find('.')) + ".");
  return similar.empty() ? Duration::zero() : duration_of_seconds(median(similar));
}

Duration RecordedTimes::duration_for_planning(const std::string& name) const {
  if (const Duration expected = expected_duration(name); expected > Duration::zero()) return expected;
  const std::vector<double> all = seconds_of_cases("");
  const double seconds = all.empty() ? 0 : is_long_case(name) ? std::ranges::max(all) : median(all);
  return std::max<Duration>(duration_of_seconds(seconds), 1s);
}

CaseTimesByName times_measured_in(const std::vector<StoredTimes>& results) {
  CaseTimesByName times;
  for (const StoredTimes& one : results)
    if (one.passed && one.cpu_seconds && !one.used_kvm)
      times.emplace(one.name, CaseTimes{.lab_seconds = one.lab_seconds, .cpu_seconds = *one.cpu_seconds});
  return times;
}

std::set<std::string> cases_faster_with_kvm(const CaseTimesByName& times,
                                            const std::vector<StoredTimes>& results) {
  std::map<std::string, double> measured_with_kvm;
  for (const StoredTimes& one : results)
    if (one.passed && one.used_kvm) measured_with_kvm.emplace(one.name, one.lab_seconds);
  std::set<std::string> out;
  for (const auto& [name, one] : times) {
    const auto measured = measured_with_kvm.find(name);
    const double with_kvm =
        std::max(one.seconds_with_kvm(), measured == measured_with_kvm.end() ? 0 : measured->second);
    if (with_kvm < one.seconds_with_tcg()) out.insert(name);
  }
  return out;
}

void choose_accelerators(RunOptions& options) {
  if (!options.probed_accel) options.probed_accel = resolve(options.accel);
  if (options.probed_accel->accel != Accel::kvm) return;
  for (const RegisteredCase& one : all_cases())
    if (is_fuzzer_or_suite(one.spec)) add_second_cpu(options, one);
  options.kvm_may_skip_time = skips_time_under_kvm(options);
  if (*options.kvm_may_skip_time || options.accel != Accel::automatic || options.clock ||
      default_clock_speed(Accel::tcg, options.libvirt_uri).is_real_time())
    return;
  options.probed_accel->notice = kvm_approval_of_this_host().text();
  const std::vector<StoredTimes> runs = times_in_history(
      history_file_of(options.results_dir), options.flavour, stored_topology_name(options.topology));
  CaseTimesByName preferred = times_measured_in(runs), fallback = read_case_times(options.repository);
  // Where the table applies, it keeps the choice independent of the load on the host.
  if (options.flavour == "stock" && stored_topology_name(options.topology) == kKernelDefaultsTopology)
    preferred.swap(fallback);
  preferred.merge(fallback);
  options.kvm_cases = cases_faster_with_kvm(preferred, runs);
  for (const RegisteredCase& one : all_cases())
    if (is_fuzzer_or_suite(one.spec)) options.kvm_cases->insert(one.full_name());
}

}  // namespace o2lab
