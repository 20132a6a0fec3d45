// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/output_tail.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

void OutputTail::add(std::string_view bytes) {
  constexpr size_t kMaxBytes = 2048;
  total_bytes_ += bytes.size();
  tail_ += bytes.substr(bytes.size() - std::min(bytes.size(), kMaxBytes));
  tail_.erase(0, tail_.size() - std::min(tail_.size(), kMaxBytes));
}

std::vector<std::string> OutputTail::lines() const {
  constexpr ptrdiff_t kMaxLines = 3;
  if (tail_.find('\0') != std::string::npos) return {fmt::format("({} bytes of binary data)", total_bytes_)};
  std::vector<std::string> out;
  for (const std::string& line : split_lines(tail_))
    if (const std::string text = trimmed(line); !text.empty())
      out.push_back(to_truncated_line(to_valid_utf8(text), 160));
  const bool has_more = std::ssize(out) > kMaxLines || total_bytes_ > tail_.size();
  out.erase(out.begin(), out.end() - std::min(std::ssize(out), kMaxLines));
  if (has_more) out.insert(out.begin(), "...");
  return out;
}

}  // namespace o2lab
