// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/event_recorder.h"

#include <algorithm>
#include <cmath>

#include "base/text/strings.h"
#include "triage/log_time.h"
#include "triage/message_rules.h"

namespace o2lab {

namespace {

/// The first events of a topic often have the cause, and the last ones the incident that the user asks about.
constexpr size_t kFirstEventsOfTopic = 40, kMaxEventsOfTopic = 200;
constexpr size_t kMaxSubjects = 500, kMaxTextsOfSubject = 16, kMaxOpenConditions = 100;
/// The kernel repeats its report of a hung task every 120 s.
constexpr double kMaxRepetitionGap = 150;

bool is_ending(SubjectEffect effect) {
  return effect == SubjectEffect::ends || effect == SubjectEffect::clears;
}

}  // namespace

/// Returns false for a routine message.
bool LogEventRecorder::update_conditions(const MessageMeaning& message, const LogEntry& entry) {
  if (message.subject == kOwnFenceSubject) conditions_.clear();
  for (const std::string& subject : split_at(message.also_ends, '|')) {
    std::erase_if(conditions_, [&](const auto& one) {
      return subject.ends_with(' ') ? one.first.starts_with(subject) : one.first == subject;
    });
    recent_.erase(subject);
  }
  if (is_ending(message.effect)) {
    const auto ended = conditions_.extract(message.subject);
    return message.effect == SubjectEffect::ends || (ended && ended.mapped().is_listed);
  }
  if (message.effect == SubjectEffect::precedes && conditions_.size() < kMaxSubjects)
    conditions_.try_emplace(message.subject,
                            Condition{.open = {message.topic, entry, entry.time}, .has_begun = false});
  const bool is_routine = message.effect == SubjectEffect::pends;
  if ((is_routine || message.effect == SubjectEffect::begins) && conditions_.size() < kMaxSubjects) {
    Condition& condition =
        conditions_.try_emplace(message.subject, Condition{{message.topic, entry, entry.time}}).first->second;
    if (!is_routine) condition = {{message.topic, entry, condition.open.since}, true};
  }
  return !is_routine;
}

bool LogEventRecorder::fold_into(const Listed& earlier, const LogEntry& entry) {
  std::map<uint64_t, LogEvent>& events = summary_.events[earlier.topic];
  const auto found = events.find(earlier.id);
  if (found == events.end()) return false;
  LogEvent& event = found->second;
  if (event.last_time != entry.time &&
      std::abs(seconds_between_stamps(event.last_time, entry.time).value_or(0)) > kMaxRepetitionGap)
    return false;
  ++event.entry.count;
  event.last_time = entry.time;
  return true;
}

void LogEventRecorder::append(const MessageMeaning& message, const LogEntry& entry) {
  std::map<uint64_t, LogEvent>& events = summary_.events[message.topic];
  events.emplace(next_id_++, LogEvent{message.topic, entry, entry.time, section_, message.step,
                                      message.is_end_on_non_master, message.moment});
  if (events.size() <= kMaxEventsOfTopic) return;
  auto dropped = events.begin();
  // A step before the gap must not be paired with one after it.
  for (size_t i = 0; i < kFirstEventsOfTopic; ++i, ++dropped) dropped->second.step.reset();
  summary_.omitted_events += dropped->second.entry.count;
  events.erase(dropped);
}

void LogEventRecorder::add(const MessageMeaning& message, const LogEntry& entry) {
  if (!update_conditions(message, entry)) return;
  std::string key = entry.text;
  if (message.effect != SubjectEffect::sets && message.topic != LogTopic::death && !message.step)
    std::erase_if(key, [](char c) { return c >= '0' && c <= '9'; });
  if (recent_.size() >= kMaxSubjects) recent_.clear();
  std::map<std::string, Listed>& texts = recent_[message.subject.empty() ? entry.text : message.subject];
  if (const auto earlier = texts.find(key); earlier != texts.end() && fold_into(earlier->second, entry))
    return;
  // After a change of state, the same text is a new event.
  if (message.effect == SubjectEffect::sets || texts.size() >= kMaxTextsOfSubject) texts.clear();
  std::erase_if(texts,
                [&](const auto& one) { return is_ending(one.second.effect) != is_ending(message.effect); });
  texts[key] = {message.topic, next_id_, message.effect};
  append(message, entry);
}

void LogEventRecorder::end_section(const std::string& last_time) {
  std::vector<OpenCondition>& all = summary_.open_conditions;
  const std::ptrdiff_t earlier = std::ssize(all);
  for (auto& [subject, condition] : conditions_) {
    if (!condition.has_begun) continue;
    condition.open.seconds = seconds_between_stamps(condition.open.since, last_time);
    // In a log with the newest line first, every end precedes its beginning.
    if (condition.open.seconds.value_or(0) >= 0) all.push_back(std::move(condition.open));
  }
  std::sort(all.begin() + earlier, all.end(),
            [](const OpenCondition& a, const OpenCondition& b) { return a.entry.line < b.entry.line; });
  if (all.size() > kMaxOpenConditions) all.erase(all.begin(), all.end() - kMaxOpenConditions);
  conditions_.clear();
  recent_.clear();
  ++section_;
}

}  // namespace o2lab
