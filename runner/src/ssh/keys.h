// SPDX-License-Identifier: GPL-2.0-or-later
// Generates the SSH keys of a run.
#pragma once

#include <cstdint>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The two Ed25519 key pairs of one run: a host key that all nodes share, and a user key that logs in to all
/// of them. Never cached, never in an image.
struct RunKeys {
  std::string host_key;     ///< private host key in Dropbear's binary format (`dropbear -r FILE`)
  std::string host_public;  ///< public host key as text: "ssh-ed25519 AAAA…"
  std::string user_key;     ///< private user key in OpenSSH's format, for ssh(1) -i and SshTarget
  /// content of the nodes' authorized_keys file: one line with the public user key
  std::string authorized_keys;
};

/// Generates new host and user keys. Throws ErrorKind::infra if libssh fails.
RunKeys make_run_keys();

/// "[127.0.0.1]:2201 ssh-ed25519 AAAA…\n" for a known_hosts file (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT).
std::string known_hosts_line(uint16_t port, const std::string& host_public);

/// Writes the private user key with mode 0600, because ssh(1) refuses a key that others can read. Throws
/// ErrorKind::infra on failure.
void write_user_key(const RunKeys& keys, const fs::path& file);

}  // namespace o2lab
