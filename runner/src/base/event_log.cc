// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/event_log.h"

#include <cerrno>
#include <cstring>

#include "base/error.h"
#include "base/event_file.h"
#include "base/time/real_date.h"

namespace o2lab {

EventLog::EventLog(const fs::path& file) : file_(std::fopen(file.c_str(), "ae"), &std::fclose) {
  if (!file_) fail_errno(fmt::format("create {}", file.native()));
  std::setvbuf(file_.get(), nullptr, _IOLBF, 1 << 16);
}

void EventLog::add(const Event& event) {
  const std::string text = format_event(event, current_wall_offset_ns());
  {
    const std::lock_guard lock(mutex_);
    if (file_) {
      // fwrite() reports success even if flushing the line fails, so check ferror().
      std::fwrite(text.data(), 1, text.size(), file_.get());
      if (std::ferror(file_.get()) != 0 && write_error_.empty()) write_error_ = std::strerror(errno);
    }
    events_.push_back(event);
  }
}

size_t EventLog::position() const {
  const std::lock_guard lock(mutex_);
  return events_.size();
}

std::vector<Event> EventLog::since(size_t position, const std::function<bool(const Event&)>& wanted) const {
  const std::lock_guard lock(mutex_);
  std::vector<Event> out;
  for (size_t i = position; i < events_.size(); ++i)
    if (wanted(events_[i])) out.push_back(events_[i]);
  return out;
}

std::string EventLog::write_error() const {
  const std::lock_guard lock(mutex_);
  return write_error_;
}

void write_events(const fs::path& file, const std::vector<Event>& events) {
  std::string text;
  const int64_t wall_offset = current_wall_offset_ns();
  for (const Event& event : events) text += format_event(event, wall_offset);
  write_file(file, text);
}

}  // namespace o2lab
