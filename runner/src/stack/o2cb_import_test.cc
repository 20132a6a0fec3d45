// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb_import.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "stack/corosync.h"
#include "stack/corosync_options.h"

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
  for (const std::string& argument : {dir.path().native(), fmt::format("{},{}", conf, defaults)}) {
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

TEST_F(O2cbImport, CaseMayHaveMoreNodesThanTheFile) {
  CaseSpec spec;
  spec.topology = save("cluster.conf", cluster_conf(2));
  spec.nodes = 5;
  const Topology topology = topology_of_case(spec, "");
  EXPECT_EQ(topology.nodes, 5);
  EXPECT_EQ(topology.slots, 5);
  EXPECT_EQ(find_topology(save("bundle/cluster.conf", topology.converted_toml)).nodes, 5);
  apply_setting({"SpareNodes", "5"}, spec);
  EXPECT_THAT(input_error_of([&] { topology_of_case(spec, ""); }), HasSubstr("at least one other node"));
}

TEST_F(O2cbImport, StackImpliesItsImage) {
  const Topology own = find_topology(save("dlm.toml", "[cluster]\nnodes = 3\nstack = \"dlm\"\n"));
  EXPECT_EQ(own.image, "stack");
  EXPECT_TRUE(own.host_power);
  CaseSpec spec;
  spec.topology = "three-node";
  EXPECT_EQ(topology_of_case(spec, "").image, "default");
  spec.stack = "dlm";
  EXPECT_EQ(topology_of_case(spec, "").image, "stack");
  EXPECT_EQ(topology_of_case(spec, "").memory, find_topology("stack-three-node").memory);
}

constexpr const char* kTwoCorosyncNodes =
    "nodelist {\n node {\n nodeid: 7\n ring0_addr: a\n ring1_addr: b\n }\n> node{\r\n> nodeid: 9\r\n> }\r\n}\n";

TEST_F(O2cbImport, TakesTheOptionsOfACorosyncConf) {
  const std::string file = save(
      "etc/corosync/corosync.conf",
      std::string(
          "totem {\n version: 2\n cluster_name: web\n token: 10000 # ms\n consensus: 20000\n crypto_hash: sha256\n}\n"
          "quorum {\n provider: corosync_votequorum\n last_man_standing: 1\n device {\n model: net\n }\n}\n") +
          kTwoCorosyncNodes);
  for (const std::string& argument : {file, dir.path().native()}) {
    const Topology topology = find_topology(argument);
    EXPECT_EQ(topology.stack + " " + topology.image + " " + topology.cluster, "dlm stack web");
    EXPECT_EQ(topology.nodes, 2);
    EXPECT_EQ(topology.corosync_links, 2);
    EXPECT_EQ(corosync_detection_latest(topology, 2), 30s);
    const std::string text = stack_config::corosync(topology, 2, topology.token);
    EXPECT_THAT(text, HasSubstr("token: 10000\n  consensus: 20000\n}"));
    EXPECT_THAT(text, HasSubstr("corosync_votequorum\n  two_node: 1\n  last_man_standing: 1\n}"));
    EXPECT_THAT(topology.warnings,
                ElementsAre(HasSubstr(":6: the lab ignores totem.crypto_hash"),
                            HasSubstr("ignores quorum.device.model"), HasSubstr("sets two_node instead")));
    EXPECT_EQ(find_topology(save("bundle/corosync.conf", topology.converted_toml)).corosync_options,
              topology.corosync_options);
  }
  EXPECT_EQ(corosync_detection_latest(Topology(), 5), Corosync::detected_latest(5, Topology().token));
}

TEST_F(O2cbImport, VotesOfACorosyncConfApplyOnlyToItsNumberOfNodes) {
  const auto options_for = [&](const std::string& quorum, int nodes) {
    CaseSpec spec;
    spec.topology = save("corosync.conf", "totem {\n}\nquorum {\n" + quorum + "}\n" + kTwoCorosyncNodes);
    spec.stack = "dlm";
    spec.nodes = nodes;
    return corosync_option_lines(topology_of_case(spec, ""), "quorum");
  };
  EXPECT_EQ(options_for("", 2), "  two_node: 0\n");
  EXPECT_EQ(options_for("two_node: 1\nexpected_votes: 2\n", 2), "  expected_votes: 2\n  two_node: 1\n");
  EXPECT_EQ(options_for("two_node: 1\nexpected_votes: 2\n", 3), "");
}

TEST_F(O2cbImport, RefusesABrokenCorosyncConf) {
  EXPECT_THAT(error_for("totem {\n token: 3000\n"), HasSubstr("the section totem has no end"));
  EXPECT_THAT(error_for("totem {\n token: 5\n}\n"), HasSubstr("given:2: token is \"5\""));
  EXPECT_THAT(error_for("totem {\n join: $(reboot)\n}\n"), HasSubstr("given:2: totem.join is"));
  EXPECT_THAT(error_for("totem {\n}\nRegards\n"), HasSubstr("given:3: \"Regards\" is not part"));
  EXPECT_THAT(error_for("[cluster]\nnodes = 3\nstack = \"dlm\"\n[dlm]\ncorosync = [\"logging.debug=on\"]\n"),
              HasSubstr("cannot set \"logging.debug\""));
}

}  // namespace o2cb_import_test
}  // namespace o2lab
