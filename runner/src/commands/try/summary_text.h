// SPDX-License-Identifier: GPL-2.0-or-later
// The quotes and lists of which the summary of `o2lab try` consists.
#pragma once

#include "commands/try/mail_text.h"

namespace o2lab {

/// A mail whose lists have at most `max_entries` entries. If that is 0, quotes are shorter too.
class SummaryText : public MailText {
 public:
  SummaryText(size_t columns, size_t max_entries) : MailText(columns), max_entries_(max_entries) {}

  void add_quote(const std::string& text);
  /// Adds nothing if `entries` is empty.
  void add_list(const std::string& heading, const std::vector<std::string>& entries);

 private:
  const size_t max_entries_;
};

}  // namespace o2lab
