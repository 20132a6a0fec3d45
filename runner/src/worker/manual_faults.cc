// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/manual_faults.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/timeout_error.h"
#include "caseapi/trigger_engine.h"
#include "fault/fault_check.h"
#include "judge/audits/audit_table.h"
#include "judge/fencing/cause_names.h"
#include "nemesis/fault_sequence.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

constexpr Duration kDeathTimeout = 60s;  ///< how long a node may take to die after a fatal fault

/// Without --by, the bound is the latest time that the timeouts of the cluster allow.
Window window_of_expected_death(const Lab& lab, const FaultRequest& request) {
  if (request.by) return within(*request.by);
  constexpr Duration kTimeToCauseDeath = 10s;  // for the commands that follow the declaration
  const Cause cause = cause_named(request.cause);
  const StackBounds bounds = lab.stack().bounds();
  if (cause == Cause::quorum) return within(bounds.cut_off_latest + kTimeToCauseDeath);
  if (cause == Cause::disk_timeout) return within(lab.topology().write_timeout_latest() + kTimeToCauseDeath);
  return within(std::max(bounds.cut_off_latest, bounds.dead_latest) + kDeathTimeout);
}

void require_known_audit_name(const std::string& name) {
  std::vector<std::string> names;
  for (const Audit& audit : all_audits()) names.emplace_back(audit.name);
  if (std::ranges::count(names, name) == 0)
    fail(ErrorKind::input, "no audit \"{}\": use {}", name, fmt::join(names, ", "));
}

/// Returns the hint that shows the command to power these nodes on again.
std::string power_on_hint(const std::vector<int>& nodes, const UserInvocation& caller) {
  return "to restart: " +
         caller.command("fault " + text_of(FaultRequest{.name = "power-on", .nodes = nodes}));
}

}  // namespace

std::string ManualFaults::rejoin_cluster(Node& node, const UserInvocation& caller) {
  const CaseSpec& spec = lab_.spec();
  if (spec.ready == Ready::booted || spec.ready == Ready::o2cb) return "";
  if (!stack_of(lab_.topology()).runs_any_case)
    return fmt::format(
        "; {} has not rejoined the cluster: on this stack, you or the cluster manager must add it",
        node.name());
  if (spec.ready == Ready::heartbeat) {
    if (!stack_of(lab_.topology()).o2cb) return "";
    lab_.o2cb().start_heartbeat(node);
    return fmt::format("; {} heartbeats", node.name());
  }
  std::string mounts;
  for (int volume = 0; volume < spec.volumes; ++volume)
    mounts += (mounts.empty() ? "" : " && ") + lab_.stack().mount_script(volume);
  const std::string mount_command = caller.command("exec " + node.name()) + " -- " + shell_quoted(mounts);
  // During a network fault or a pause, the mount would wait for an unreachable member and then fail.
  for (const ActiveFault& one : active_faults_)
    if (fault_kind_of(one.request).target == FaultKind::Target::link || one.request.name == "pause")
      return fmt::format("; {} has not mounted, as fault {} holds: {} && {}", node.name(), one.number,
                         caller.command("heal"), mount_command);
  try {
    node.sh(mounts, lab_.topology().dead_latest() + 120s);
  } catch (const Error& error) {
    fail(error.kind(), "{} is on, but has not mounted: {}; try again: {}", node.name(), error.what(),
         mount_command);
  }
  return fmt::format("; {} has mounted again", node.name());
}

std::string ManualFaults::arm_trigger(const FaultRequest& request, const UserInvocation& caller) {
  const TriggeredFault fault = lab_.triggers().arm(armed_fault_of(request));
  unawaited_triggers_.push_back(fault);
  Undo release([this, fault] {
    lab_.hub().before_release();
    fault.release();
  });
  active_faults_.push_back({++last_fault_number_, request, std::move(release), {}, fault});
  return status_line(active_faults_.back(), caller);
}

std::string ManualFaults::wait_for_next_trigger(Duration limit) {
  std::unique_lock lock(mutex_);
  if (unawaited_triggers_.empty())
    fail(
        ErrorKind::input,
        "fault wait: no trigger is left to wait for: arm one with --before, --after, --before-write or --at");
  const TriggeredFault fault = unawaited_triggers_.front();
  lock.unlock();
  // Timed faults must still end while this request occupies the lab's control socket.
  lab_.triggers().wait_at_most(limit, [&] {
    lab_.hub().check();
    end_expired_faults();
    return fault.has_fired();
  });
  if (!fault.has_fired())
    fail_after_waiting(limit, "waited {} for the trigger of {}", human(limit), fault.status());
  const int node = fault.wait(0s);
  lock.lock();
  unawaited_triggers_.remove(fault);
  return lab_.node(node).name();
}

std::string ManualFaults::run_command(const FaultRequest& request, const UserInvocation& caller) {
  if (request.name == "sequence") {
    if (!active_faults_.empty())
      fail(ErrorKind::input, "fault sequence: another fault is active: {}", caller.command("heal"));
    run_requested_fault_sequence(lab_, request.text);
    return "the nodes have decided as the model of o2cb allows";
  }
  if (request.name == "expect-report") {
    lab_.record().expect_report(std::nullopt, request.text);
  } else if (request.name == "expect-audit") {
    require_known_audit_name(request.audit);
    lab_.record().expect_audit(request.audit,
                               request.text.empty() ? std::nullopt : std::optional(request.text));
  } else if (request.name != "expect-death") {
    fail(ErrorKind::infra, "fault {}: its row in the table of faults has no action", request.name);
  } else if (const Window window = window_of_expected_death(lab_, request); request.one_of) {
    lab_.expect_fence_of_one({request.nodes.begin(), request.nodes.end()}, cause_named(request.cause),
                             window);
  } else {
    for (const int number : request.nodes)
      static_cast<void>(lab_.expect_fence(lab_.node(number), cause_named(request.cause), window));
  }
  return text_of(request);
}

void ManualFaults::check_state_of_nodes(const FaultKind& kind, const FaultRequest& request,
                                        const UserInvocation& caller) {
  for (const ActiveFault& one : active_faults_)
    if (one.request.is_fence_fault() && kind.boots && !request.before_fence && !lab_.has_o2cb())
      fail(ErrorKind::input,
           "fault {}: a node boots only after its fence, which {} prevents: add --before-fence, or {}",
           request.name, one.request.name, caller.command(fmt::format("heal {}", one.number)));
  const bool must_be_off = request.name == "power-on";
  for (const int number : request.nodes) {
    const Node& node = lab_.node(number);
    if (kind.target != FaultKind::Target::link && node.running() == must_be_off)
      fail(ErrorKind::input, "node{} is {}: {}", number, must_be_off ? "on" : "off",
           must_be_off ? "nothing to do" : caller.command("fault power-on " + node.name()));
  }
}

std::string ManualFaults::inject_once(const FaultKind& kind, const FaultRequest& request,
                                      const UserInvocation& caller) {
  const std::vector<Node*> running = lab_.survivors();
  lab_.inject(request).now();
  std::string out = text_of(request);
  std::vector<int> stopped;
  for (const Node* node :
       request.nodes.empty() ? running : lab_.nodes({request.nodes.begin(), request.nodes.end()}))
    if (!node->running()) stopped.push_back(node->number());
  for (const int number : request.nodes) {
    if (!kind.boots) break;
    if (std::ranges::count(stopped, number) > 0)
      out += fmt::format("; the peers have fenced node{} since its boot", number);
    else if (remount_after_restart_ && !request.no_mount)
      out += rejoin_cluster(lab_.node(number), caller);
  }
  return stopped.empty() ? out : out + "; " + power_on_hint(stopped, caller);
}

std::string ManualFaults::inject_until_healed(const FaultRequest& request, const UserInvocation& caller) {
  FaultRequest unlimited = request;
  unlimited.duration.reset();
  Undo undo = lab_.inject(unlimited);
  active_faults_.push_back({++last_fault_number_, request, std::move(undo)});
  if (ActiveFault& fault = active_faults_.back(); request.duration) {
    fault.until = Clock::now() + *request.duration;
    fault.clock_deadline = std::make_unique<ClockDeadline>(*fault.until);
  }
  return status_line(active_faults_.back(), caller);
}

std::string ManualFaults::inject_fault(const FaultRequest& given, const UserInvocation& caller) {
  const auto& [kind, request, warnings] = check_fault_command(given);
  for (const std::string& warning : warnings) lab_.record().warn({warning});
  if (request.name == "wait") return wait_for_next_trigger(*request.by);
  const std::lock_guard lock(mutex_);
  if (kind.has_trigger()) return arm_trigger(request, caller);
  check_state_of_nodes(kind, request, caller);
  if (kind.is_command()) return run_command(request, caller);
  return kind.has_duration() ? inject_until_healed(request, caller) : inject_once(kind, request, caller);
}

std::string ManualFaults::status_line(const ActiveFault& one, const UserInvocation& caller) {
  const std::string ends =
      one.until
          ? fmt::format("ends in {}", human(std::max<Duration>(Duration::zero(), *one.until - Clock::now())))
          : "to undo: " + caller.command(fmt::format("heal {}", one.number));
  return fmt::format("{}: {}; {}", one.number, text_of(one.request), ends);
}

std::vector<std::string> ManualFaults::list_active(const UserInvocation& caller) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  for (const ActiveFault& one : active_faults_) out.push_back(status_line(one, caller));
  return out;
}

std::vector<std::string> ManualFaults::heal(int number, const UserInvocation& caller) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  for (auto one = active_faults_.begin(); one != active_faults_.end();) {
    if (number != 0 && one->number != number) {
      ++one;
      continue;
    }
    out.push_back(fmt::format("ended: {}", text_of(one->request)));
    const std::shared_ptr<const FaultEffect> effect = one->undo.effect();
    one = active_faults_.erase(one);
    if (effect) out.back() += "; " + effect->count_text();
  }
  if (out.empty() && number != 0)
    fail(ErrorKind::input, "no active fault has the number {}: list the faults with {}", number,
         caller.command("faults"));
  return out;
}

void ManualFaults::end_expired_faults() {
  const std::lock_guard lock(mutex_);
  std::erase_if(active_faults_, [](const ActiveFault& one) {
    return (one.until && *one.until <= Clock::now()) || (one.triggered && one.triggered->is_over());
  });
}

}  // namespace o2lab
