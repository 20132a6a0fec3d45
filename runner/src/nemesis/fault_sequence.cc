// SPDX-License-Identifier: GPL-2.0-or-later
#include "nemesis/fault_sequence.h"

#include <algorithm>

#include "base/text/strings.h"
#include "base/time/pass_time.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/series_parts.h"
#include "judge/case_skip.h"
#include "judge/clock_lag.h"
#include "model/cluster_model.h"
#include "model/sequence_generator.h"
#include "model/step_json.h"
#include "nemesis/step_injector.h"
#include "nemesis/step_observer.h"
#include "stack/o2cb_events.h"
#include "stack/o2cb_files.h"

namespace o2lab {

namespace {

/// A step goes on for this long after the last decision that the model predicts. A node that has just started
/// its heartbeat arms its write timeout within that time.
constexpr Duration kQuietTime = 3s;
constexpr Duration kMaxTcpRecovery = 140s;
constexpr size_t kMaxListedDisagreements = 6;

void require_cluster_for_sequences(const Lab& lab) {
  const CaseSpec& spec = lab.spec();
  if (!lab.has_o2cb() || spec.ready != Ready::heartbeat || spec.nodes > model::kMaxNodes ||
      spec.volumes < 1 || lab.topology().storage != Topology().storage)
    fail(
        ErrorKind::input,
        "a fault sequence needs o2cb in the ready state heartbeat, with at most {} nodes and plain storage: set `# Ready: heartbeat` or --ready heartbeat",
        model::kMaxNodes);
}

model::ClusterShape shape_of(Lab& lab) {
  require_cluster_for_sequences(lab);
  const Topology& topology = lab.topology();
  // The node is asked, because `o2lab series` swaps its modules. The check of the mode adds this parameter.
  const auto has_series = [](Node* node) {
    return node->run("test -e /sys/module/ocfs2_nodemanager/parameters/take_over").ok();
  };
  const auto bugs = possible_bugs_of(lab);
  const auto is_fixed = [&](std::string_view id) {
    return std::ranges::none_of(bugs, [&](const Bug& bug) { return bug.id == id; });
  };
  return {.nodes = lab.spec().nodes,
          .regions = lab.spec().volumes,
          .membership = !lab.has_disk_heartbeat()        ? model::Membership::symlinks
                        : has_global_heartbeat(topology) ? model::Membership::global_heartbeat
                                                         : model::Membership::local_heartbeat,
          .timeouts = topology.timeouts(),
          .has_quorum_fixes = is_fixed("quorum-not-decided-again"),
          .has_membership_series = std::ranges::all_of(lab.nodes(), has_series),
          .has_write_timeout_fixes = is_fixed("write-timeout-armed-late") &&
                                     is_fixed("own-checksum-unchecked") &&
                                     is_fixed("negotiation-ignores-lost-writes"),
          .numbers = topology.numbers};
}

Finding finding_of(const std::vector<model::Disagreement>& disagreements, TimePoint step_began) {
  const model::Disagreement& first = disagreements.front();
  Finding finding{
      .text = "model of o2cb: " + first.text, .kind = FindingKind::check, .at = step_began + first.at};
  finding.explaining_lag =
      first.missed_by > 0s ? ExplainingLag{first.missed_by, first.at + O2cbTimeouts::heartbeat_period}
                           : lag_to_exhaust(std::max<Duration>(first.at, 2 * O2cbTimeouts::heartbeat_period));
  if (first.subject.node != 0) finding.nodes = {first.subject.node};
  for (size_t i = 1; i < std::min(disagreements.size(), kMaxListedDisagreements); ++i)
    finding.text += "\nalso " + disagreements[i].text;
  return finding;
}

class SequenceRun {
 public:
  SequenceRun(Lab& lab, const model::ClusterShape& shape)
      : lab_(lab), shape_(shape), model_(shape), observer_(lab, shape) {}

  std::optional<Finding> run_step(const std::string& name, const model::Step& step, Duration quiet_time,
                                  bool is_last = false) {
    lab_.step(name);
    lab_.oracle().delegate_self_fences(true);
    const TimePoint began = observer_.step_began();
    const std::vector<model::Change> changes = inject_step(lab_, without_blocking_stops(step), began);
    const model::Outcomes predicted = model_.predict(changes);
    sleep_interruptibly_until(lab_.hub(), "the nodes to decide",
                              std::max(Clock::now(), began + predicted.settled_at()) + quiet_time);
    if (observer_.has_unsettled_connection()) {
      wait_for_idle_connections();
      sleep_interruptibly_until(lab_.hub(), "the nodes to decide", Clock::now() + quiet_time);
    }
    // No further step would judge a later fence.
    if (is_last) lab_.oracle().delegate_self_fences(false);
    model::StepRecord record = observer_.finish_step();
    record.changes = changes;
    const std::vector<model::Disagreement> disagreements = model_.judge(record);
    lab_.events().add(observer_.step_began(), 0, event_type::kSequenceStepJudged,
                      {{"from_ns", to_ns(began)},
                       {"ok", disagreements.empty()},
                       {"survivors", predicted.survivors()},
                       {"record", step_to_json(record, shape_)}});
    if (has_fault(step)) {
      if (predicted.survivors().size() == 1) ++steps_without_race_;
      lab_.record().add_metric("fault_steps", ++fault_steps_);
      lab_.record().add_metric("fault_steps_without_race", steps_without_race_);
    }
    if (disagreements.empty()) return std::nullopt;
    return finding_of(disagreements, began);
  }

 private:
  /// TCP can take longer than predicted. If it never recovers, the model names the connection.
  void wait_for_idle_connections() {
    const Deadline limit = Deadline::in(kMaxTcpRecovery);
    lab_.hub().wait(
        "an idle connection to recover", Deadline::in(2 * kMaxTcpRecovery),
        [&] {
          return PredicateResult{limit.passed() || !observer_.has_unsettled_connection(), "it is still idle"};
        },
        1s);
  }

  /// Removing a region waits for its negotiation, which waits for a connection that may never come.
  model::Step without_blocking_stops(model::Step step) {
    for (model::Action& action : step)
      for (const int node : model::elements_of(action.nodes))
        if (action.verb == model::Verb::stop && model_.may_be_negotiating(node) &&
            avoid_known_bug(lab_, "negotiation-blocks-rmdir"))
          action.nodes.reset(node);
    return step;
  }

  Lab& lab_;
  const model::ClusterShape shape_;
  model::ClusterModel model_;
  StepObserver observer_;
  int fault_steps_ = 0, steps_without_race_ = 0;
};

bool is_healthy_and_unmounted(Lab& lab, Node& node) {
  const NodeSet all = numbers_of(lab.nodes());
  if (!node.running() || node.run("grep -q ' ocfs2 ' /proc/mounts").ok()) return false;
  for (int volume = 0; volume < lab.spec().volumes; ++volume)
    if (parse_nodes(
            node.run(fmt::format("cat /sys/kernel/debug/o2hb/{}/livenodes", lab.o2cb().uuid(volume))).out,
            lab.topology()) != all)
      return false;
  return lab.o2cb().connected_nodes(node).size() + 1 == all.size();
}

/// Runs the steps up to the first that disagrees with the model, and returns that disagreement. `on_step`
/// receives the number of each step, from 1, when it begins.
std::optional<Finding> run_sequence_steps(Lab& lab, const model::ClusterShape& shape,
                                          const std::vector<std::string>& steps,
                                          const std::function<void(size_t)>& on_step) {
  if (steps.empty()) fail(ErrorKind::input, "the fault sequence has no step: write one step per line");
  std::vector<model::Step> parsed;
  for (const std::string& line : steps) parsed.push_back(model::parse_step(line, shape));
  const Undo delegated([&] { lab.oracle().delegate_self_fences(false); });
  SequenceRun run(lab, shape);
  std::optional<Finding> finding = run.run_step("the cluster is healthy", {}, 2 * kQuietTime);
  for (size_t i = 0; i < steps.size() && !finding; ++i) {
    on_step(i + 1);
    // A timer that a defect has left running fires in a later step, or at the end of the last one.
    const bool is_last = i + 1 == steps.size();
    const Duration quiet_time = is_last ? shape.timeouts.still_up_latest() : kQuietTime;
    finding = run.run_step(fmt::format("step {}: {}", i + 1, steps[i]), parsed[i], quiet_time, is_last);
  }
  return finding;
}

void run_as_schedule(Lab& lab, const model::ClusterShape& shape, const std::vector<std::string>& steps) {
  require_o2cb_events(lab.nodes());
  const Schedule whole = lab.use_schedule({lab.seed(), lab.spec().nodes, {}, steps});
  // The shrinker starts from the steps that have run.
  const std::optional<Finding> finding = run_sequence_steps(lab, shape, whole.steps, [&](size_t count) {
    Schedule begun = whole;
    begun.steps.resize(count);
    lab.record().schedule(begun);
  });
  if (finding) lab.record().fail(FailureClass::kernel, *finding);
}

}  // namespace

void run_requested_fault_sequence(Lab& lab, std::string_view sequence) {
  require_cluster_for_sequences(lab);
  for (const Node* node : lab.nodes())
    if (const std::string reason = missing_o2cb_events_reason(node->kernel()); !reason.empty())
      fail(ErrorKind::input, "fault sequence: {}", reason);
  for (Node* node : lab.nodes())
    if (!is_healthy_and_unmounted(lab, *node))
      fail(
          ErrorKind::input,
          "fault sequence: {} must run, see all nodes in all regions, and have nothing mounted: run all steps as one sequence, on a new cluster",
          node->name());
  const std::optional<Finding> finding =
      run_sequence_steps(lab, shape_of(lab), model::step_lines_of(sequence), [](size_t) {});
  if (!finding) return;
  if (!lab.spec().manual) lab.record().fail(FailureClass::kernel, *finding);
  fail(ErrorKind::check, "{}", first_line(finding->text));
}

void run_fault_sequence(Lab& lab, std::string_view sequence) {
  run_as_schedule(lab, shape_of(lab), model::step_lines_of(sequence));
}

void run_random_fault_sequence(Lab& lab, int fault_steps) {
  const model::ClusterShape shape = shape_of(lab);
  run_as_schedule(lab, shape, model::draw_sequence(lab.seed(), shape, fault_steps));
}

}  // namespace o2lab
