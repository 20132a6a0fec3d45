// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/other_host.h"

#include <sstream>

#include "base/error.h"
#include "base/pattern.h"

namespace o2lab {

namespace {

/// No questions, as nobody is there to answer them, and keepalives to notice a dead host.
const std::vector<std::string> kSsh{"ssh", "-T",
                                    "-o",  "BatchMode=yes",
                                    "-o",  "ServerAliveInterval=15",
                                    "-o",  "ServerAliveCountMax=4",
                                    "-o",  "ConnectTimeout=20"};

void add_parameters(std::vector<std::string>& ssh, const std::string& query, const std::string& uri) {
  std::istringstream in(query);
  for (std::string one; std::getline(in, one, '&');) {
    const size_t equals = one.find('=');
    const std::string name = one.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : one.substr(equals + 1);
    if (name == "keyfile" && !value.empty())
      ssh.insert(ssh.end(), {"-i", value});
    else if (name == "no_verify")
      ssh.insert(ssh.end(), {"-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o",
                             "LogLevel=ERROR"});
    else
      fail(ErrorKind::input, "--connect {}: \"{}\": keyfile=FILE and no_verify=1 are known here", uri, one);
  }
}

}  // namespace

std::optional<OtherHost> other_host(const std::string& uri) {
  static const Pattern any_host("[^:]*://[^/?].*");
  if (!any_host.whole(uri)) return std::nullopt;
  static const Pattern by_ssh(
      R"(qemu\+ssh://(?:([^@/?]+)@)?(?:\[([^\]]+)\]|([^-:/?][^:/?]*))(?::(\d+))?(/|/system|/session)?(?:\?(.*))?)");
  const auto found = by_ssh.whole(uri);
  if (!found)
    fail(ErrorKind::input,
         "--connect {}: another host is reached by ssh: qemu+ssh://[USER@]HOST[:PORT][/system|/session]",
         uri);
  const std::vector<std::string>& part = found->groups;
  OtherHost out;
  out.name = part[2] + part[3];
  out.ssh = kSsh;
  if (!part[1].empty()) out.ssh.insert(out.ssh.end(), {"-l", part[1]});
  if (!part[4].empty()) out.ssh.insert(out.ssh.end(), {"-p", part[4]});
  add_parameters(out.ssh, part[6], uri);
  if (part[5].length() > 1) out.connect = "qemu://" + part[5];
  return out;
}

}  // namespace o2lab
