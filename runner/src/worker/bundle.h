// SPDX-License-Identifier: GPL-2.0-or-later
// The archive format of bundles. A bundle holds everything needed to inspect and rerun a failed case on
// another host.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/files/archive.h"

namespace o2lab {

/// File names of the archive of a failed case and of the manifest in it.
inline constexpr const char* kBundleName = "bundle.tar.zst";
inline constexpr const char* kManifestName = "MANIFEST.json";

/// One file of a bundle. Its content is read or generated when the bundle is written.
struct BundleFile {
  std::string name;                   ///< the path within the bundle
  fs::path file;                      ///< source file; unused if `make` is set
  std::function<std::string()> make;  ///< returns the content
  std::string missing_reason;         ///< if not empty, the reason why the file is unavailable
  unsigned mode = 0644;
};

struct BundleLimits {
  uint64_t max_file_bytes = 1ULL << 30;   ///< maximum bytes per file; larger files are left out
  uint64_t max_total_bytes = 4ULL << 30;  ///< maximum bytes of all files; files that do not fit are left out
};

/// Writes the archive: all available `pieces` in the given order, then MANIFEST.json. The manifest is `head`
/// plus "pieces", a list with {"name", "size", "sha256"} or {"name", "missing": reason} for each file.
/// Returns the manifest. A missing file is no error. If the archive itself cannot be written, throws
/// ErrorKind::infra and leaves no archive.
nlohmann::ordered_json write_bundle(const fs::path& file, const std::string& top,
                                    const std::vector<BundleFile>& pieces, nlohmann::ordered_json head,
                                    const BundleLimits& limits = {});

/// Checks the files of an extracted bundle against the sizes and checksums in its MANIFEST.json, and returns
/// the manifest. Throws ErrorKind::input with the name of the file that differs.
nlohmann::json check_bundle(const fs::path& dir);

}  // namespace o2lab
