// SPDX-License-Identifier: GPL-2.0-or-later
// Writes and extracts the .tar.zst archives that bundles use, and computes file checksums.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "base/input_limits.h"

struct archive;

namespace o2lab {

struct FileDigest {
  uint64_t size = 0;   ///< bytes
  std::string sha256;  ///< 64 hex digits, lower case
  bool operator==(const FileDigest&) const = default;
};

/// open_to_read() and digest_of() throw ErrorKind::infra if the file cannot be read.
UniqueFd open_to_read(const fs::path& file);
FileDigest digest_of(const fs::path& file);

/// Writes a .tar.zst archive with mode 0600, with all entries below one top directory. The archive is
/// incomplete until close(). Throws ErrorKind::infra if the archive cannot be written or an input file cannot
/// be read.
class TarWriter {
 public:
  TarWriter(const fs::path& file, std::string top);
  ~TarWriter();
  TarWriter(const TarWriter&) = delete;
  TarWriter& operator=(const TarWriter&) = delete;

  /// Adds `from` as the regular file `name` below the top directory, with permissions `mode`. The size is
  /// taken at the start: if the file shrinks or a read fails, the rest is filled with zeros. Nothing is added
  /// when `from` cannot be opened.
  FileDigest add_file(const std::string& name, const fs::path& from, unsigned mode = 0644);
  FileDigest add_text(const std::string& name, std::string_view text, unsigned mode = 0644);
  void close();

 private:
  void write_entry_header(const std::string& name, uint64_t size, unsigned mode);
  void write_entry_data(const char* bytes, size_t size);

  struct Free {
    void operator()(::archive* a) const;
  };
  fs::path file_;
  std::string top_directory_;
  UniqueFd fd_;
  std::unique_ptr<::archive, Free> archive_;
};

/// Limits for extract_tar().
struct ExtractLimits {
  uint64_t max_total_bytes = size_limit::kBundle.max_bytes;  ///< maximum total size of the extracted files
  uint64_t max_entries = 100000;
};

/// Extracts a tar archive into the directory `into`, and returns the archive's single top directory. Accepts
/// any compression that libarchive supports.
/// Throws ErrorKind::input if the archive is truncated or invalid, exceeds `limits`, or contains a link, a
/// device, a duplicate file or a path outside its top directory. Throws ErrorKind::infra if the output cannot
/// be written.
fs::path extract_tar(const fs::path& file, const fs::path& into, const ExtractLimits& limits = {});

}  // namespace o2lab
