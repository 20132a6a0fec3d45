// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the libvirt URI of --connect when it names a remote host.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace o2lab {

/// The host that a libvirt URI names:
/// qemu+ssh://[USER@]HOST[:PORT][/system|/session][?keyfile=…&no_verify=1].
struct RemoteHost {
  std::string name;                   ///< the host name or IP address; IPv6 without brackets
  std::vector<std::string> ssh_argv;  ///< ssh(1) with its options; the caller appends the host name
  std::string remote_libvirt_uri;  ///< libvirt URI to use on that host; empty for libvirt's embedded driver
};

/// Parses a libvirt URI. Returns the remote host, or nothing if the URI refers to this host. Throws
/// ErrorKind::input if the URI names a remote host in a form that o2lab does not support.
std::optional<RemoteHost> parse_remote_host(const std::string& uri);

}  // namespace o2lab
