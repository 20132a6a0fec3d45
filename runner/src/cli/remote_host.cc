// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote_host.h"

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// BatchMode stops ssh from prompting, because o2lab runs ssh non-interactively. The ServerAlive options make
/// ssh notice a dead host.
const std::vector<std::string> kSshCommand{"ssh", "-T",
                                           "-o",  "BatchMode=yes",
                                           "-o",  "ServerAliveInterval=15",
                                           "-o",  "ServerAliveCountMax=4",
                                           "-o",  "ConnectTimeout=20"};

void append_ssh_options_from_query(std::vector<std::string>& ssh, const std::string& query,
                                   const std::string& uri) {
  for (const std::string& parameter : split_at(query, '&')) {
    const size_t equals = parameter.find('=');
    const std::string name = parameter.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : parameter.substr(equals + 1);
    if (name == "keyfile" && !value.empty())
      ssh.insert(ssh.end(), {"-i", value});
    else if (name == "no_verify")
      ssh.insert(ssh.end(), {"-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o",
                             "LogLevel=ERROR"});
    else
      fail(ErrorKind::input, "--connect {}: \"{}\": unsupported parameter: use keyfile=FILE or no_verify=1",
           uri, parameter);
  }
}

}  // namespace

std::optional<RemoteHost> parse_remote_host(const std::string& uri) {
  static const Pattern any_host("[^:]*://[^/?].*");
  if (!any_host.match_whole(uri)) return std::nullopt;
  static const Pattern ssh_uri(
      R"(qemu\+ssh://(?:([^@/?]+)@)?(?:\[([^\]]+)\]|([^-:/?][^:/?]*))(?::(\d+))?(/|/system|/session)?(?:\?(.*))?)");
  const auto found = ssh_uri.match_whole(uri);
  if (!found)
    fail(ErrorKind::input,
         "--connect {}: a remote host needs an SSH URI: qemu+ssh://[USER@]HOST[:PORT][/system|/session]",
         uri);
  const std::vector<std::string>& groups = found->groups;
  RemoteHost out;
  out.name = groups[2] + groups[3];
  out.ssh_argv = kSshCommand;
  if (!groups[1].empty()) out.ssh_argv.insert(out.ssh_argv.end(), {"-l", groups[1]});
  if (!groups[4].empty()) out.ssh_argv.insert(out.ssh_argv.end(), {"-p", groups[4]});
  append_ssh_options_from_query(out.ssh_argv, groups[6], uri);
  if (groups[5].length() > 1) out.remote_libvirt_uri = "qemu://" + groups[5];
  return out;
}

}  // namespace o2lab
