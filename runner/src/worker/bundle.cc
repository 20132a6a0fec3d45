// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/bundle.h"

#include "base/error.h"
#include "base/input_limits.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

using nlohmann::ordered_json;

/// The content of a bundle file, or the reason why it is missing.
struct BundleFileContent {
  std::string text;
  bool is_text = false;
  uint64_t size = 0;
  std::string missing;
};

BundleFileContent load_bundle_file(const BundleFile& piece) {
  BundleFileContent out;
  out.missing = piece.missing_reason;
  if (!out.missing.empty()) return out;
  try {
    if (piece.make) {
      out.text = piece.make();
      out.is_text = true;
      out.size = out.text.size();
    } else {
      std::error_code error;
      out.size = fs::file_size(piece.file, error);
      if (error) out.missing = fmt::format("{}: {}", piece.file.native(), error.message());
    }
  } catch (const std::exception& error) {
    out.missing = error.what();
  }
  return out;
}

std::string size_limit_error(uint64_t size, uint64_t so_far, const BundleLimits& limits) {
  if (size > limits.max_file_bytes)
    return fmt::format("{} MiB exceeds the limit of {} MiB per file", size >> 20,
                       limits.max_file_bytes >> 20);
  if (so_far + size > limits.max_total_bytes)
    return fmt::format("{} MiB do not fit: the bundle has {} MiB already, and its limit is {} MiB",
                       size >> 20, so_far >> 20, limits.max_total_bytes >> 20);
  return {};
}

/// Returns why a file cannot be opened, or an empty string if it can. A file whose size is known may still be
/// unreadable.
std::string open_error(const fs::path& file) {
  try {
    open_to_read(file);
    return {};
  } catch (const Error& error) {
    return error.what();
  }
}

ordered_json missing_file_manifest_entry(const std::string& name, const std::string& reason) {
  return {{"name", name}, {"missing", reason}};
}

ordered_json write_files_to_tar(TarWriter& tar, const std::vector<BundleFile>& pieces,
                                const BundleLimits& limits) {
  ordered_json out = ordered_json::array();
  uint64_t total = 0;
  for (const BundleFile& piece : pieces) {
    BundleFileContent got = load_bundle_file(piece);
    if (got.missing.empty()) got.missing = size_limit_error(got.size, total, limits);
    if (got.missing.empty() && !got.is_text) got.missing = open_error(piece.file);
    if (!got.missing.empty()) {
      out.push_back(missing_file_manifest_entry(piece.name, got.missing));
      continue;
    }
    const unsigned mode = piece.name.ends_with(".vmcore") ? 0600 : piece.mode;
    const FileDigest digest =
        got.is_text ? tar.add_text(piece.name, got.text, mode) : tar.add_file(piece.name, piece.file, mode);
    total += digest.size;
    out.push_back({{"name", piece.name}, {"size", digest.size}, {"sha256", digest.sha256}});
  }
  return out;
}

}  // namespace

ordered_json write_bundle(const fs::path& file, const std::string& top, const std::vector<BundleFile>& pieces,
                          ordered_json head, const BundleLimits& limits) {
  const fs::path partial = file.native() + ".part";
  try {
    TarWriter tar(partial, top);
    head["pieces"] = write_files_to_tar(tar, pieces, limits);
    tar.add_text(kManifestName, json_text(head, 1) + "\n");
    tar.close();
    fs::rename(partial, file);
  } catch (const std::exception& error) {
    std::error_code ignored;
    fs::remove(partial, ignored);
    fail(ErrorKind::infra, "{}", error.what());
  }
  return head;
}

nlohmann::json check_bundle(const fs::path& dir) {
  const fs::path file = dir / kManifestName;
  nlohmann::json manifest;
  try {
    manifest = parse_json(read_file_within_limit(file, size_limit::kSource));
    if (manifest.at("schema").get<int>() != 1)
      fail(ErrorKind::input, "{}: written by an incompatible version of o2lab: schema {}", file.native(),
           json_text(manifest.at("schema")));
    for (const nlohmann::json& piece : manifest.at("pieces")) {
      if (piece.contains("missing")) continue;
      const fs::path name = piece.at("name").get<std::string>();
      if (name.is_absolute() || std::find(name.begin(), name.end(), "..") != name.end())
        fail(ErrorKind::input, "{}: lists a file outside the bundle: {}", file.native(), name.native());
      const fs::path path = dir / name;
      const FileDigest wanted{piece.at("size").get<uint64_t>(), piece.at("sha256").get<std::string>()};
      if (!(digest_of(path) == wanted))
        fail(ErrorKind::input, "{}: modified or damaged: the SHA-256 does not match the manifest",
             path.native());
    }
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}", file.native(), error.what());
  } catch (const Error& error) {
    fail(ErrorKind::input, "{}", error.what());
  }
  return manifest;
}

}  // namespace o2lab
