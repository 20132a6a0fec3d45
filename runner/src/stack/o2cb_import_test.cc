// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb_import.h"

#include <gmock/gmock.h>

#include "base/refusal_for_test.h"
#include "base/temporary_dir.h"
#include "caseapi/topology_file.h"

namespace o2lab {
namespace o2cb_import_test {

using testing::ElementsAre;
using testing::HasSubstr;

std::string cluster_conf(int nodes, const std::string& name = "prod", const std::string& mode = "local") {
  std::string text =
      fmt::format("cluster:\n\tnode_count = {}\n\tname = {}\n\theartbeat_mode = {}\n", nodes, name, mode);
  for (int node = 0; node < nodes; ++node)
    text += fmt::format("\r\n> node:\r\n>  number = {0}\r\n> \u00a0name = db{0}\r\n>  cluster = {1}\r\n",
                        node, name);
  return text;
}

struct O2cbImport : testing::Test {
  std::string save(const char* name, const std::string& text) const {
    fs::create_directories((dir.path() / name).parent_path());
    write_file(dir.path() / name, text);
    return dir.path() / name;
  }
  std::string error_for(const std::string& text) const {
    return input_error_of([&] { find_topology(save("given", text)); });
  }
  const TemporaryDir dir{testing::TempDir()};
};

TEST_F(O2cbImport, ReadsBothFilesByNameOrFromADirectory) {
  const std::string conf =
      save("etc/ocfs2/cluster.conf",
           cluster_conf(2, "old") + cluster_conf(5, "prod", "global") +
               "heartbeat:\n region = A\n cluster = prod\nheartbeat:\n region = B\n cluster = prod\n");
  const std::string defaults =
      save("etc/default/o2cb",
           "# text\nO2CB_BOOTCLUSTER=\"prod\"\nO2CB_HEARTBEAT_THRESHOLD=61\nO2CB_IDLE_TIMEOUT_MS=\n");
  for (const std::string& argument : {dir.path().native(), conf + "," + defaults}) {
    const Topology topology = find_topology(argument);
    EXPECT_EQ(topology.cluster, "prod");
    EXPECT_EQ(topology.nodes, 5);
    EXPECT_EQ(topology.volumes, 2);
    EXPECT_EQ(topology.requirements.heartbeat, "global");
    EXPECT_EQ(topology.dead_threshold, 61U);
    EXPECT_EQ(topology.idle_timeout, 30s);
    EXPECT_THAT(topology.warnings, ElementsAre());
    // A bundle stores the converted text under the name of the file.
    EXPECT_EQ(find_topology(save("bundle/cluster.conf", topology.converted_toml)).dead_threshold, 61U);
  }
  EXPECT_THAT(find_topology(conf).warnings, ElementsAre(HasSubstr("only the first cluster")));
}

TEST_F(O2cbImport, WarnsOfWhatItChanges) {
  EXPECT_THAT(find_topology(save("given", cluster_conf(2, "web_1") + "O2CB_OTHER=1\n")).warnings,
              ElementsAre(HasSubstr("ignores O2CB_OTHER"), HasSubstr("names the cluster web1")));
}

TEST_F(O2cbImport, RefusesWithTheLineAndTheCause) {
  EXPECT_THAT(error_for(cluster_conf(40)),
              HasSubstr("given:1: the cluster has 40 nodes, but the lab runs 1 to 16"));
  EXPECT_THAT(error_for(cluster_conf(1) + "node:\n number = 1\n"),
              HasSubstr("given:10: this node has no cluster"));
  EXPECT_THAT(error_for(cluster_conf(1) + "node:\n number = 0\n cluster = prod\n"),
              HasSubstr("another node has that"));
  EXPECT_THAT(error_for(cluster_conf(1) + "Regards\n"), HasSubstr("given:10: \"Regards\" is not part"));
  EXPECT_THAT(error_for(cluster_conf(1) + "O2CB_BOOTCLUSTER=x\n"), HasSubstr("no such cluster"));
  EXPECT_THAT(error_for("O2CB_HEARTBEAT_THRESHOLD=601\n"), HasSubstr("from 3 to 254"));
  EXPECT_THAT(error_for("O2CB_IDLE_TIMEOUT_MS=1000\n"), HasSubstr("below the idle timeout"));
  EXPECT_THAT(error_for("<cluster name=\"a\">\n"), HasSubstr("cman or corosync"));
}

}  // namespace o2cb_import_test
}  // namespace o2lab
