// SPDX-License-Identifier: GPL-2.0-or-later
// SHA-256 checksums.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace o2lab {

/// Incremental SHA-256 (FIPS 180-4), by OpenSSL.
class Sha256 {
 public:
  /// Throws ErrorKind::infra when OpenSSL has no SHA-256.
  Sha256();
  void add(const void* bytes, size_t size);
  /// Finishes the hash and returns it as 64 lower-case hex digits. No data can be added afterwards.
  std::string finish_hex();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

std::string sha256_of(std::string_view text);

}  // namespace o2lab
