// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces a file atomically with content that is written in pieces.
#pragma once

#include <string_view>

#include "base/fd.h"

namespace o2lab {

/// Replaces a file atomically with text that is too large to hold in memory. Without commit(), the file stays
/// as it was. Throws ErrorKind::infra if writing fails.
class AtomicFileWriter {
 public:
  explicit AtomicFileWriter(fs::path path, unsigned mode = 0644);
  ~AtomicFileWriter();
  AtomicFileWriter(const AtomicFileWriter&) = delete;
  AtomicFileWriter& operator=(const AtomicFileWriter&) = delete;

  /// Appends `text` to the temporary file, without buffering.
  void write(std::string_view text);
  void commit();

 private:
  const fs::path path_;
  fs::path temporary_path_;
  UniqueFd fd_;
};

}  // namespace o2lab
