// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote_host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/fd.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "commands/run/run_remote.h"

namespace o2lab {
namespace other_host_test {

using testing::ElementsAre;
using testing::IsSupersetOf;

TEST(Connect, LocalUriHasNoRemoteHost) {
  for (const char* here : {"", "qemu:///session", "qemu:///system", "qemu+unix:///system?socket=/run/a"})
    EXPECT_FALSE(parse_remote_host(here)) << here;
}

TEST(Connect, ParsesSshUri) {
  const auto plain = parse_remote_host("qemu+ssh://kvm1/system");
  ASSERT_TRUE(plain);
  EXPECT_EQ(plain->name, "kvm1");
  EXPECT_EQ(plain->remote_libvirt_uri, "qemu:///system");

  const auto all = parse_remote_host("qemu+ssh://me@[fe80::1]:2222?keyfile=/k&no_verify=1");
  ASSERT_TRUE(all);
  EXPECT_EQ(all->name, "fe80::1");
  EXPECT_EQ(all->remote_libvirt_uri, "");
  EXPECT_THAT(all->ssh_argv,
              IsSupersetOf({"-l", "me", "-p", "2222", "-i", "/k", "StrictHostKeyChecking=no"}));
}

TEST(Connect, RejectsUnsupportedUris) {
  for (const char* uri :
       {"qemu://host/system", "qemu+tcp://host/system", "qemu+ssh://host:x/system", "qemu+ssh://host/other",
        "qemu+ssh://-oProxyCommand=x/system", "qemu+ssh://host/system?command=x", "test+ssh://host/default"})
    try {
      parse_remote_host(uri);
      ADD_FAILURE() << uri << " was accepted";
    } catch (const Error& error) {
      EXPECT_EQ(error.kind(), ErrorKind::input) << uri;
    }
}

TEST(RemoteRunArguments, OmitLocalOptionsAndListFilesToSend) {
  const TemporaryDir dir(fs::temp_directory_path());
  const std::string plan = dir.path() / "plan.json";
  write_file(plan, "{}");
  const RemoteArguments sent =
      remote_arguments({"run", "A.*", "--connect", "qemu+ssh://h", "--results=/r", "--topology", "two-node",
                        "--plan=" + plan, "--gtest_brief=1", "--seed", "5"});
  EXPECT_THAT(sent.args, ElementsAre("A.*", "--topology", "two-node", "--plan", "given/7/plan.json",
                                     "--gtest_brief=1", "--seed", "5"));
  EXPECT_EQ(sent.files_to_upload, (std::map<fs::path, fs::path>{{"given/7/plan.json", plan}}));
}

}  // namespace other_host_test
}  // namespace o2lab
