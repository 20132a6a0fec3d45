// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/mail_lines.h"

#include <utility>

#include "console/report_rules.h"
#include "triage/log_file.h"

namespace o2lab {

namespace {

// The columns at which mail programs wrap.
constexpr size_t kMinWrapColumn = 68, kMaxWrapColumn = 100;

void append_quoted_printable(std::string_view text, std::string& out) {
  for (size_t i = 0; i < text.size(); ++i) {
    const char* digits = text.data() + i + 1;
    unsigned char byte = 0;
    const bool is_escape = text[i] == '=' && i + 2 < text.size() &&
                           std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    out += is_escape ? static_cast<char>(byte) : text[i];
    if (is_escape) i += 2;
  }
}

}  // namespace

void LineUnwrapper::feed(std::string_view text) {
  ++number_;
  if (text.starts_with("Content-")) {
    if (const std::string header = lower_case(std::string(text));
        header.starts_with("content-transfer-encoding:")) {
      is_quoted_printable_ = contains(header, "quoted-printable");
      if (base64_line_ == 0 && contains(header, "base64")) base64_line_ = number_;
    }
  }
  if (!is_quoted_printable_) {
    join_or_deliver(text);
    return;
  }
  const bool is_soft_break = text.ends_with('=');
  if (decoded_.size() < kMaxLogLineBytes)
    append_quoted_printable(text.substr(0, text.size() - (is_soft_break ? 1 : 0)), decoded_);
  if (!is_soft_break) join_or_deliver(std::exchange(decoded_, {}));
}

/// A line without a prefix continues a line with one if its first word had no room there.
bool LineUnwrapper::continues_pending(const LogLine& line) const {
  if (!pending_ || (pending_->time.empty() && pending_->host.empty()) || !line.time.empty() ||
      !line.host.empty() || line.message.empty() || pending_->message.size() >= kMaxLogLineBytes)
    return false;
  const size_t first_word = std::min(line.message.find(' '), line.message.size());
  // Without a syslog daemon, programs write to the console.
  if (std::string_view(line.message).substr(0, first_word).ends_with("]:") &&
      is_from_cluster_daemon(line.message))
    return false;
  return previous_width_ <= kMaxWrapColumn && previous_width_ + 1 + first_word > kMinWrapColumn &&
         (pending_->message.empty() ||
          (!headline_kind(line.message) && !single_line_report_of(line.message)));
}

void LineUnwrapper::join_or_deliver(std::string_view text) {
  LogLine line = parser_.parse(text);
  line.number = number_;
  if (continues_pending(line)) {
    pending_->message += (pending_->message.empty() ? "" : " ") + line.message;
  } else {
    deliver_pending();
    pending_ = std::move(line);
  }
  previous_width_ = text.size();
}

void LineUnwrapper::deliver_pending() {
  if (pending_ && !pending_->message.empty()) on_line_(*pending_);
  pending_.reset();
}

void LineUnwrapper::finish() {
  join_or_deliver(std::exchange(decoded_, {}));
  deliver_pending();
}

}  // namespace o2lab
