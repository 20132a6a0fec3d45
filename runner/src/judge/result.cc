// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/result.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ctime>

#include "base/text/count_text.h"
#include "judge/failure/headline.h"
#include "judge/setup_failure.h"
#include "stack/stack.h"

namespace o2lab {

const char* name_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::pass:
      return "pass";
    case Verdict::fail:
      return "fail";
    case Verdict::skip:
      return "skip";
    case Verdict::error:
      break;
  }
  return "error";
}

const char* name_of(FailureClass failure) {
  switch (failure) {
    case FailureClass::none:
      break;
    case FailureClass::kernel:
      return "KERNEL";
    case FailureClass::expectation:
      return "CASE";
    case FailureClass::timeout:
      return "TIMEOUT";
    case FailureClass::infra:
      return "INFRA";
  }
  return "";
}

const char* name_of(FindingKind kind) {
  switch (kind) {
    case FindingKind::note:
      break;
    case FindingKind::check:
      return "check";
    case FindingKind::timeout:
      return "timeout";
    case FindingKind::interval:
      return "interval";
    case FindingKind::kernel_report:
      return "kernel_report";
    case FindingKind::missing_report:
      return "missing_report";
    case FindingKind::death:
      return "death";
    case FindingKind::missing_death:
      return "missing_death";
    case FindingKind::audit:
      return "audit";
    case FindingKind::missing_finding:
      return "missing_finding";
    case FindingKind::lab:
      return "lab";
    case FindingKind::setup:
      return "setup";
  }
  return "note";
}

std::string step_suffix(const std::string& step) {
  return step.empty() ? "" : fmt::format(" (while: {})", step);
}

std::string Finding::place() const {
  if (file.empty()) return "";
  return line > 0 ? fmt::format("{}:{}", file, line) : file;
}

Interval make_interval(std::string name, std::optional<Duration> measured, std::optional<Duration> lower,
                       std::optional<Duration> upper) {
  const bool ok = measured && (!lower || *measured >= *lower) && (!upper || *measured <= *upper);
  return Interval{std::move(name), measured, lower, upper, ok};
}

std::string ClusterSettings::timeouts() const {
  if (!other_stack.empty()) return other_stack;
  // In user mode, the cluster manager decides by its own timeouts which nodes are dead.
  return fmt::format("{}threshold {}, idle {} s", mode == name_of(HeartbeatMode::user) ? "user mode, " : "",
                     dead_threshold, to_seconds(idle_timeout));
}

static std::string storage_note(const ClusterSettings& settings) {
  return settings.storage.empty() ? "" : ", storage " + settings.storage;
}

std::string ClusterSettings::setup() const {
  if (!other_stack.empty()) return other_stack + storage_note(*this);
  const bool user_mode = mode == name_of(HeartbeatMode::user);
  const char* by_mode = user_mode ? "o2cb-user" : "o2cb";
  return fmt::format("ocfs2 on {}, {}idle timeout {} s{}", stack_name.empty() ? by_mode : stack_name,
                     user_mode ? "" : fmt::format("heartbeat threshold {}, ", dead_threshold),
                     to_seconds(idle_timeout), storage_note(*this));
}

std::string ClusterSettings::text() const {
  const std::string shape_note = shape.empty() ? "" : ", shape " + shape;
  if (!other_stack.empty())
    return fmt::format("{}, {}, {}{}", topology, format_count_with_noun(nodes, "node"), setup(), shape_note);
  return fmt::format(
      "{}, {}, {} mode, dead after {} samples of {} s, o2net idle {} s, keepalive {} s, reconnect {} s{}",
      topology, format_count_with_noun(nodes, "node"), mode, dead_threshold, to_seconds(heartbeat_period),
      to_seconds(idle_timeout), to_seconds(keepalive_delay), to_seconds(reconnect_delay),
      storage_note(*this) + shape_note);
}

ClusterSettings cluster_settings(const Topology& topology, int nodes) {
  const StackRow& stack = stack_of(topology);
  return {topology.name,
          nodes,
          name_of(topology.heartbeat_mode),
          topology.dead_threshold,
          Topology::heartbeat_period,
          topology.idle_timeout,
          topology.keepalive_delay,
          topology.reconnect_delay,
          stack.settings == nullptr ? "" : stack.settings(topology),
          stack.name,
          topology.storage == Topology().storage ? "" : topology.storage,
          describe_shape(topology),
          topology.numbers.listed()};
}

const char* CaseResult::label(const Finding& finding) const {
  if (finding.kind == FindingKind::setup) return "SETUP";
  // After an infrastructure error, no finding says anything about the kernel.
  const bool has_own_class =
      finding.failure != FailureClass::none && (failure != FailureClass::infra || is_setup_failure(*this));
  return name_of(has_own_class ? original_of(*this, finding).failure : failure);
}

const char* CaseResult::label() const {
  return messages.empty() ? name_of(failure) : label(messages.front());
}

std::string CaseResult::reason() const {
  if (messages.empty()) return name_of(failure);
  const std::string first = headline_of(*this, messages.front());
  return failure == FailureClass::none ? first : fmt::format("{}: {}", label(), first);
}

std::string case_dir_name(const std::string& full_name) {
  std::string name = full_name;
  std::replace(name.begin(), name.end(), '/', '_');
  return "cases/" + name;
}

void CaseResult::add_metric(const std::string& key, double value) {
  if (std::isfinite(value)) facts[key] = value;
}

std::string CaseResult::folder() const {
  return dir.empty() ? case_dir_name(full_name()) : dir;
}

std::string RunResult::wall(TimePoint t) const {
  const int64_t ns = to_ns(t) + wall_offset;
  const std::time_t seconds = static_cast<std::time_t>(ns / 1'000'000'000);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(seconds), (ns % 1'000'000'000) / 1'000'000);
}

}  // namespace o2lab
