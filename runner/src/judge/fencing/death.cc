// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/death.h"

#include <algorithm>

namespace o2lab {

namespace {

const KernelReport* last_report_of_kind(const NodeGone& gone, ReportKind kind) {
  const auto found = std::find_if(gone.reports.rbegin(), gone.reports.rend(),
                                  [&](const KernelReport& report) { return report.kind == kind; });
  return found == gone.reports.rend() ? nullptr : &*found;
}

/// Returns the cause of death that the host observes when a node obeys this sbd message.
Cause death_cause_for_sbd_message(SbdMessage::Kind kind) {
  switch (kind) {
    case SbdMessage::Kind::reset:
      return Cause::guest_reboot;
    case SbdMessage::Kind::off:
      return Cause::guest_power_off;
    case SbdMessage::Kind::crashdump:
      return Cause::panic;
    case SbdMessage::Kind::test:
    case SbdMessage::Kind::exit:
      break;
  }
  return Cause::unknown;
}

}  // namespace

Death classify_node_death(const NodeGone& gone) {
  Death death{gone.node, gone.at, Cause::unknown,
              gone.last_line.empty() ? "no console output" : gone.last_line};
  const auto first_fence = std::ranges::find(gone.reports, ReportKind::ocfs2_fence, &KernelReport::kind);
  if ((gone.by_host || gone.by_watchdog) && first_fence != gone.reports.end() &&
      gone.at - first_fence->at > 2s) {
    // The cause stays unknown, because this meets neither an expected fence nor an expected power cut.
    death.detail = "it logged a self-fence, but ran on until the lab or its watchdog stopped it";
    return death;
  }
  // A node that fences itself prints the reason first. That reason takes precedence over the panic that
  // follows with fence_method=panic.
  if (const KernelReport* fence = last_report_of_kind(gone, ReportKind::ocfs2_fence)) {
    // The cause is the last fencing reason that the kernel logged before the fence. An earlier quorum
    // decision may have let the node stay up.
    uint64_t last = 0;
    for (const auto& [kind, cause] : {std::pair{ReportKind::o2hb_write_timeout, Cause::disk_timeout},
                                      std::pair{ReportKind::quorum_decision, Cause::quorum},
                                      std::pair{ReportKind::own_link_removed, Cause::own_link}}) {
      const KernelReport* reason = last_report_of_kind(gone, kind);
      if (reason == nullptr || reason->first_line < last) continue;
      last = reason->first_line;
      death.cause = cause;
    }
    death.detail = fence->title;
    return death;
  }
  if (gone.by_host) {
    death.cause = Cause::host_power;
    death.detail = "power cut by the lab";
    return death;
  }
  if (gone.by_watchdog) {
    death.cause = Cause::watchdog;
    death.detail = "the watchdog of the node fired";
    return death;
  }
  for (const KernelReport& report : gone.reports)
    if (report.fatal) {
      death.cause = Cause::panic;
      death.detail = report.title;
      return death;
    }
  if (last_report_of_kind(gone, ReportKind::restart) != nullptr) death.cause = Cause::guest_reboot;
  if (last_report_of_kind(gone, ReportKind::power_down) != nullptr) death.cause = Cause::guest_power_off;
  return death;
}

Death classify_node_death(const NodeGone& gone, TimePoint since,
                          const std::function<std::vector<SbdMessage>()>& messages) {
  Death death = classify_node_death(gone);
  const bool self_inflicted = death.cause == Cause::guest_reboot || death.cause == Cause::guest_power_off ||
                              death.cause == Cause::panic;
  if (!self_inflicted) return death;
  for (const SbdMessage& message : messages())
    if (message.to == gone.node && death_cause_for_sbd_message(message.kind) == death.cause &&
        message.first_read_at && *message.first_read_at >= since && *message.first_read_at <= gone.at) {
      death.cause = Cause::poison_pill;
      death.detail =
          fmt::format("it had read the sbd message \"{}\" from node {}", name_of(message.kind), message.from);
    }
  return death;
}

void name_fence_requester(Death& death, const std::vector<Event>& events) {
  if (death.cause != Cause::host_power) return;
  std::vector<int> requesters;
  for (const Event& e : events) {
    if (e.node != death.node || e.at > death.at) continue;
    if (e.is(event_type::kPowerCut)) requesters.clear();  // the case was faster
    if (!e.fields.contains("action") || e.fields["action"] == "on") continue;
    if (e.is(event_type::kPowerRequested)) requesters.push_back(e.fields.value("by", 0));
    if (e.is(event_type::kPowerRequestCompleted)) std::erase(requesters, e.fields.value("by", 0));
  }
  if (!requesters.empty())
    death.detail += fmt::format(", because node{} asked to fence node{}", requesters.front(), death.node);
}

}  // namespace o2lab
