// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_shapes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "model/quorum_rule.h"

namespace o2lab {
namespace case_shapes_test {

using testing::HasSubstr;

std::string toml_with(const std::string& cluster, const std::string& disk = "") {
  return "[cluster]\nnodes = 3\n" + cluster + "\n[disk]\n" + disk +
         "\n[heartbeat]\ndead_threshold = 4\n[o2net]\nidle_timeout = \"4 s\"\nkeepalive_delay = \"1 s\"\n"
         "reconnect_delay = \"1 s\"\n";
}

CaseSpec spec_with(const std::vector<CaseOption>& options) {
  CaseSpec spec;
  spec.suite = "Own";
  spec.name = "Case";
  for (const CaseOption& option : options) option(spec);
  return spec;
}

CaseOption setting(const char* name, const char* text, bool is_in_header = true) {
  return [=](CaseSpec& spec) { apply_setting({name, text, name, {}, is_in_header}, spec); };
}

std::string shape_of(const std::vector<CaseOption>& options, const std::string& run_topology = "") {
  return describe_shape(topology_of_case(spec_with(options), run_topology));
}

TEST(CaseShapes, TheOptionChangesOnlyCasesThatHoldUnderAnyShape) {
  const CaseOption option = setting("Shape", "reversed", false);
  EXPECT_EQ(shape_of({option}), "");
  EXPECT_EQ(shape_of({InShape("from-zero"), option}), "from-zero: node numbers 0 1 2, no spare slots");
  EXPECT_EQ(shape_of({AnyShape("sparse")}), "sparse: node numbers 0 64 254, no spare slots");
  EXPECT_EQ(shape_of({AnyShape("sparse"), option}), "reversed: node numbers 200 65 0, no spare slots");
  EXPECT_EQ(shape_of({setting("Shape", "any"), option}), "reversed: node numbers 200 65 0, no spare slots");
  EXPECT_EQ(shape_of({AnyAscendingShape(), option}), "reversed: node numbers 0 65 200, no spare slots");
  EXPECT_EQ(shape_of({AnyShape("sparse"), setting("Shape", "plain", false)}), "");
}

TEST(CaseShapes, FitTheStack) {
  EXPECT_EQ(shape_of({AnyShape("reversed"), OnStack("dlm")}),
            "reversed: node numbers 201 66 1, no spare slots");
  EXPECT_EQ(shape_of({AnyShape("reversed"), OnStack("pacemaker")}), "");
  EXPECT_THAT(input_error_of([] {
                shape_of({setting("Numbers", "0 1 2"), OnStack("dlm")});
              }),
              HasSubstr("corosync has no node number 0"));
  EXPECT_THAT(input_error_of([] {
                shape_of({InShape("sparse"), OnStack("watch")});
              }),
              HasSubstr("the stack watch takes no node numbers"));
}

TEST(CaseShapes, SlotsFollowTheNodesOfTheCase) {
  EXPECT_EQ(topology_of_case(spec_with({Nodes(2), AnyShape("sparse")}), "five-node").slots, 2);
  EXPECT_EQ(topology_of_case(spec_with({Nodes(2), setting("SpareSlots", "1")}), "five-node").slots, 3);
}

TEST(CaseShapes, AShippedCaseTakesOnlyWhatItHoldsUnderFromATopology) {
  const TemporaryDir dir(fs::temp_directory_path());
  const fs::path file = dir.path() / "own.toml";
  write_file(file, toml_with("numbers = [9, 0, 70]", "spare_slots = 0\nread_only = [2]"));
  EXPECT_EQ(shape_of({}, file), "node numbers 9 0 70, no spare slots, read-only on node2");
  EXPECT_EQ(shape_of({AnyShape("sparse")}, file), "node numbers 9 0 70, no spare slots");
  const CaseOption shipped = [](CaseSpec& spec) {
    spec.suite = "Bug";
    spec.name = "ConvertGrantedTwice";
  };
  EXPECT_EQ(shape_of({shipped}, file), "");
  EXPECT_THAT(topology_of_case(spec_with({shipped}), file).warnings,
              testing::Contains(HasSubstr("numbered from 1")));
}

TEST(CaseShapes, AnImportedClusterKeepsItsNumbersOnRequest) {
  const TemporaryDir dir(fs::temp_directory_path());
  const fs::path o2cb = dir.path() / "cluster.conf", corosync = dir.path() / "corosync.conf";
  write_file(o2cb, "cluster:\nname = c\nnode:\ncluster = c\nnumber = 7\nnode:\ncluster = c\nnumber = 0\n");
  write_file(corosync, "totem {\n}\nnodelist {\nnode {\nnodeid: 300\n}\nnode {\nnodeid: 4\n}\n}\n");
  const CaseOption imported = setting("Numbers", "imported");
  EXPECT_EQ(shape_of({Nodes(2)}, o2cb), "");
  EXPECT_EQ(shape_of({Nodes(2), OnStack("dlm"), imported}, corosync), "node numbers 300 4");
  const Topology grown = topology_of_case(spec_with({imported}), o2cb);
  EXPECT_EQ(describe_shape(grown), "node numbers 7 0 3");
  EXPECT_EQ(parse_topology(grown.converted_toml, "bundle.toml").numbers, grown.numbers);
  EXPECT_THAT(input_error_of([&] { shape_of({imported}); }),
              HasSubstr("is not from a file with node numbers"));
}

TEST(CaseShapes, BadKeysGetOneLine) {
  for (const auto& bad : std::vector<std::array<std::string, 3>>{
           {"numbers = [1, 2]", "", "t.toml:3: cluster.numbers: 2 numbers for 3 nodes"},
           {"numbers = [1, 2, 1]", "", "t.toml:3: cluster.numbers: two nodes have the number 1"},
           {"numbers = [1, 2, 255]", "", "t.toml:3: cluster.numbers: o2cb has no node number 255"},
           {"numbers = [1, 2, -1]", "", "t.toml:3: cluster.numbers: \"-1\": use a number from 0"},
           {"numbers = \"1 2 3\"", "", "t.toml:3: cluster.numbers: is not a list of whole numbers"},
           {"numbers = []", "", "t.toml:3: cluster.numbers: is not a list of whole numbers"},
           {"numbers = [0, 1, 2]\nstack = \"dlm\"", "", "cluster.numbers: corosync has no node number 0"},
           {"", "read_only = [4]", "t.toml:5: disk.read_only: there is no node4"},
           {"", "spare_slots = 0\nslots = 4", "t.toml:5: disk.spare_slots: disk.slots sets the slots too"}})
    EXPECT_THAT(input_error_of([&] { parse_topology(toml_with(bad[0], bad[1]), "t.toml"); }),
                testing::AllOf(HasSubstr(bad[2]), testing::Not(HasSubstr("\n"))));
}

TEST(CaseShapes, TheSeedSelectsAShapeThatTheCommandNames) {
  std::set<std::string> drawn;
  for (uint64_t seed = 1; seed <= 20; ++seed) drawn.insert(shape_for_seed(seed));
  EXPECT_EQ(drawn.size(), shape_names().size());
  std::vector<std::string> args{"run", "--shape", "plain", "--shape=random"};
  name_drawn_shape(args, 3);
  EXPECT_EQ(args, (std::vector<std::string>{"run", "--shape", "reversed"}));
}

TEST(CaseShapes, TheLowestNumberBreaksATie) {
  EXPECT_FALSE(decide_quorum(1, {1, 2}, {1}).fences);
  EXPECT_TRUE(decide_quorum(1, {1, 2}, {1}, NodeNumbers({200, 0})).fences);
}

}  // namespace case_shapes_test
}  // namespace o2lab
