// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/keys.h"

#include <libssh/libssh.h>

#include <memory>
#include <string_view>

#include "base/error.h"
#include "ssh/key_ptr.h"

namespace o2lab {

namespace {

constexpr std::string_view kSshKeyType = "ssh-ed25519";
constexpr size_t kEd25519PublicKeyBytes = 32;
constexpr size_t kEd25519PrivateKeyBytes = 64;  // seed, then the public key again (RFC 8032)

struct FreeString {
  void operator()(char* text) const { ssh_string_free_char(text); }
};
using CharPtr = std::unique_ptr<char, FreeString>;

std::string decode_base64(std::string_view text) {
  constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string out;
  uint32_t bits = 0;
  int count = 0;
  for (const char c : text) {
    const size_t value = alphabet.find(c);
    if (value == std::string_view::npos) continue;  // line ends and padding
    bits = (bits << 6) | static_cast<uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    out += static_cast<char>((bits >> count) & 0xff);
  }
  return out;
}

std::string encode_be32(size_t value) {
  std::string out;
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>((value >> shift) & 0xff);
  return out;
}

/// Encodes `text` as an SSH "string": a 32-bit length followed by the bytes (RFC 4251, section 5).
std::string encode_ssh_string(std::string_view text) {
  return encode_be32(text.size()) + std::string(text);
}

[[noreturn]] void fail_key_generation(const char* what) {
  fail(ErrorKind::infra, "libssh {} {}: cannot make the SSH keys of this run", ssh_version(0), what);
}

struct KeyPair {
  std::string openssh;        ///< private key, PEM
  std::string private_bytes;  ///< the raw Ed25519 private key, 64 bytes: seed and public key
  std::string public_line;
};

/// Extracts the 64 private bytes, which follow the type and the public key in the unencrypted private part
/// (OpenSSH, PROTOCOL.key).
std::string extract_raw_private_key(std::string_view pem, std::string_view public_blob) {
  constexpr std::string_view begin = "-----BEGIN OPENSSH PRIVATE KEY-----";
  if (!pem.starts_with(begin)) fail_key_generation("exports Ed25519 keys in an unknown format");
  pem.remove_prefix(begin.size());
  const std::string decoded = decode_base64(pem.substr(0, pem.find('-')));
  const std::string marker = std::string(public_blob) + encode_be32(kEd25519PrivateKeyBytes);
  const size_t at = decoded.find(marker);
  if (at == std::string::npos || decoded.size() < at + marker.size() + kEd25519PrivateKeyBytes)
    fail_key_generation("exports Ed25519 keys in an unknown layout");
  return decoded.substr(at + marker.size(), kEd25519PrivateKeyBytes);
}

KeyPair generate_key_pair() {
  ssh_key raw = nullptr;
  if (ssh_pki_generate(SSH_KEYTYPE_ED25519, 0, &raw) != SSH_OK)
    fail_key_generation("cannot generate an Ed25519 key");
  const KeyPtr key(raw);
  char* text = nullptr;
  if (ssh_pki_export_privkey_base64(key.get(), nullptr, nullptr, nullptr, &text) != SSH_OK)
    fail_key_generation("cannot export a private key");
  const CharPtr pem(text);
  if (ssh_pki_export_pubkey_base64(key.get(), &text) != SSH_OK)
    fail_key_generation("cannot export a public key");
  const CharPtr base64(text);
  const std::string blob = decode_base64(base64.get());
  const std::string header = encode_ssh_string(kSshKeyType) + encode_be32(kEd25519PublicKeyBytes);
  if (blob.size() != header.size() + kEd25519PublicKeyBytes || !blob.starts_with(header))
    fail_key_generation("exports public keys in an unknown layout");
  return {pem.get(), extract_raw_private_key(pem.get(), blob),
          fmt::format("{} {}", kSshKeyType, base64.get())};
}

}  // namespace

RunKeys make_run_keys() {
  const KeyPair host = generate_key_pair();
  const KeyPair user = generate_key_pair();
  // Dropbear 2022.83, ed25519.c buf_put_ed25519_priv_key(): the type, then seed and public key as one string.
  return {encode_ssh_string(kSshKeyType) + encode_ssh_string(host.private_bytes), host.public_line,
          user.openssh, user.public_line + " o2lab\n"};
}

std::string known_hosts_line(uint16_t port, const std::string& host_public) {
  return fmt::format("[127.0.0.1]:{} {}\n", port, host_public);
}

void write_user_key(const RunKeys& keys, const fs::path& file) {
  write_file(file, keys.user_key, 0600);
}

}  // namespace o2lab
