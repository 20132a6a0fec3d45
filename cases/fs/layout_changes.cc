// SPDX-License-Identifier: GPL-2.0-or-later
// A case for extended attributes and data that share an inode while one of them changes its place.
#include <gtest/gtest.h>

#include <random>

#include "fs/program_volume.h"
#include "fs/reached.h"
#include "same_data.h"

namespace o2lab {
namespace layout_change_cases {

// With blocks of 1 KiB, an inode has room for 824 bytes of data or 51 extents. Attributes in the inode take
// 256 bytes of that, which leaves 568 bytes or 35 extents. In the programs below, @ stands for the file.

/// Fills the attribute area of the inode, with a value outside the inode among others, and starts a block.
constexpr const char* kSetAttributes = R"(acl @ permissions=6
set-xattr @ index=0 length=5000 byte=1
set-xattr @ index=1 length=40 byte=2 count=2 stride=1
set-xattr @ index=5 length=70 byte=3
)";

const std::vector<std::string> kStartStates{std::string(kSetAttributes) + "write @ length=568 byte=0x11",
                                            "write @ length=568 byte=0x12\n" + std::string(kSetAttributes),
                                            "write @ length=569 byte=0x13\n" + std::string(kSetAttributes),
                                            "write @ length=100 byte=0x14\nset-xattr @ length=10 byte=4"};

/// Ways in which data leaves the inode.
const std::vector<std::string> kDataChanges{
    "append @ length=1 byte=0x21\ncheck @\nwrite @ offset=823 length=1 byte=0x22\ncheck @\nappend @ length=1 byte=0x23",
    "truncate @ size=600\ncheck @\ntruncate @ size=9000",
    "fallocate @ length=600\ncheck @\npreallocate @ length=4096\ntruncate @ size=4096",
    "mmap-write @ offset=10 length=20 byte=0x24",
    "direct-write @ offset=512 length=512 byte=0x25",
    "punch @ offset=50 length=800\ncheck @\nwrite @ offset=8192 length=100 byte=0x26 count=37 stride=8192"};

/// Moves the data back into the inode, and changes an attribute there.
constexpr const char* kReturnToInode = R"(truncate @ size=0
write @ length=568 byte=0x31
check @
set-xattr @ index=0 length=30 byte=5
append @ length=30 byte=0x32)";

void add_for_file(ProgramVolume& volume, int node, const char* file, const std::string& lines) {
  for (std::string line : split_lines(lines))
    volume.add("node{} {}", node, line.replace(line.find('@'), 1, file));
}

/// Applies each change to the next `states_per_change` start states.
void move_data(ProgramVolume& volume, size_t states_per_change) {
  size_t state = 0;
  int node = 1;
  for (std::string change : kDataChanges) {
    if (change.starts_with("punch") && volume.avoids("punch-in-inline-file-fails", first_line(change)))
      change.replace(0, change.find('\n'), "punch @ offset=50 length=500");
    // One node has cached each file in its old layout when the other changes that.
    const auto for_each_file = [&](int by, const std::string& lines) {
      for (size_t i = 0; i < states_per_change; ++i) add_for_file(volume, by, kFuzzFileNames.at(i), lines);
    };
    for (size_t i = 0; i < states_per_change; ++i)
      add_for_file(volume, node, kFuzzFileNames.at(i),
                   "chown @ uid=1000\n" + kStartStates[state++ % kStartStates.size()]);
    for_each_file(3 - node, change + "\ncheck @");
    for_each_file(node, "check @ by-descriptor=1\n" + std::string(kReturnToInode));
    volume.run("data leaves the inode: " + first_line(change));
    node = 3 - node;
  }
}

void fill_extent_list(ProgramVolume& volume) {
  for (size_t i = 0; i < kFuzzFileNames.size(); ++i)
    add_for_file(volume, 1, kFuzzFileNames[i],
                 fmt::format("write @ offset=8192 length=10 byte=0x41 count={} stride=8192\n{}check @\n"
                             "write @ offset=500000 length=10 byte=0x42 count=2 stride=8192",
                             std::array{34, 35, 36, 52}.at(i), kSetAttributes));
  volume.run("attributes are added to an inode whose extent list is nearly full");
  for (const char* data :
       {"write @ length=568 byte=0x43", "write @ length=10 byte=0x44 count=35 stride=8192"}) {
    add_for_file(volume, 1, "a", std::string(kSetAttributes) + data);
    add_for_file(volume, 1, "b", std::string(data) + "\nappend @ length=4096 byte=0x45\n" + kSetAttributes);
    volume.add("node2 reflink s/c source=a\nnode2 reflink s/d source=b");
    for (const char* file : {"s/c", "s/d"})
      add_for_file(volume, 2, file,
                   "check @\nwrite @ offset=400000 length=10 byte=0x46\nset-xattr @ length=6000 byte=6");
    volume.run("a reflink copies attributes and data");
  }
}

/// Gives a few attributes random sizes, so that they move between the inode and the block or its buckets, and
/// their values between the entry and clusters. `others` attributes stay as they are.
void move_attributes(ProgramVolume& volume, int others, std::mt19937_64& random) {
  constexpr std::array kSizes{0, 4, 20, 50, 80, 80, 81, 4096, 9000};
  constexpr int kChanges = 48;
  volume.add("node1 write a length=300 byte=0x51\nnode1 set-xattr a length=80 byte=1 count=3 stride=1");
  if (others > 0) volume.add("node1 set-xattr a index=100 length=60 byte=2 count={} stride=1", others);
  for (int i = 0; i < kChanges; ++i) {
    const int node = 1 + i / 8 % 2;
    if (i == kChanges / 2)
      volume.add("node{0} append a length=5000 byte=0x52\nnode{0} reflink b source=a", node);
    const char* file = i > kChanges / 2 && random() % 2 == 0 ? "b" : "a";
    const uint64_t index = random() % 5;
    if (random() % 4 == 0)
      volume.add("node{} remove-xattr {} index={}", node, file, index);
    else
      volume.add("node{} set-xattr {} index={} length={} byte={}", node, file, index,
                 kSizes.at(random() % kSizes.size()), 1 + i);
    if (others == 0 || i % 4 == 3) volume.add("node{} check {}", node, file);
  }
  volume.run(fmt::format("attributes move beside {} others", others));
}

void split_buckets(ProgramVolume& volume) {
  volume.add(R"(node1 set-xattr a length=5000 byte=1 count=12 stride=1
node1 set-xattr a index=12 length=20 byte=2 count=200 stride=1
node1 remove-xattr a index=13 count=60 stride=3
node2 set-xattr a index=12 length=80 byte=3 count=66 stride=3
node2 set-xattr a index=14 length=200 byte=4 count=10 stride=18
node2 set-xattr a length=10 byte=5 count=6 stride=2)");
  volume.run("buckets are split and compacted");
}

/// The fuzzer's programs set no attributes on directories and symlinks.
void grow_directories_and_label_symlinks(Lab& lab) {
  lab.step("directories and symlinks with attributes");
  const std::string enter = "set -e; cd " + ProgramVolume::path() + "; ";
  lab.node(1).sh(enter + R"(mkdir d; setfacl -dm u:7:r d; mkdir d/inherited
for n in 568 569 824; do ln -s $(printf %0${n}d 0) d/$n; done; setfattr -hn trusted.a -v kept d/*)");
  lab.node(2).sh(enter + "cd d/inherited; touch $(seq -f %020g 70)");
  expect_same_data(lab, lab.node(1).sh(enter + R"(cd d; getfattr -hn trusted.a --only-values *; echo
getfacl -cn inherited inherited/*70 | grep :7:r; ls inherited | wc -l; readlink 5* 8* | wc -c)"),
                   "keptkeptkeptkept\nuser:7:r--\ndefault:user:7:r--\nuser:7:r--\n70\n1964\n",
                   "attributes, ACL entries, number of names and bytes of the symlinks");
}

bool is_too_high_bucket_total(const std::string& fsck_line) {
  static const Pattern totals(
      R"(\[XATTR_VALUE_LEN_INVALID\] .* in bucket .* total length (\d+) .* it is (\d+),)");
  const auto match = totals.find_first(fsck_line);
  return match && std::stoi(match->groups[1]) > std::stoi(match->groups[2]);
}

void change_layouts(Lab& lab, size_t states_per_change) {
  ProgramVolume volume(lab, "nodes=2 block=1024 features=refcount,usrquota options=usrquota");
  ReachedTracepoints reached(lab.node(1), {{"xattr_create_index_block"}, {"divide_xattr_bucket_begin"}});
  ReachedTracepoints compacted(lab.node(2), {{"defrag_xattr_bucket"}, {"dx_dir_format_cluster"}});
  move_data(volume, states_per_change);
  fill_extent_list(volume);
  std::mt19937_64 random(1);  // the result must not depend on chance
  for (const int others : {0, 14}) move_attributes(volume, others, random);
  split_buckets(volume);
  grow_directories_and_label_symlinks(lab);
  reached.expect_all();
  compacted.expect_all();
  volume.excuse_fsck_lines_of("attribute-total", is_too_high_bucket_total);
  volume.check_and_remove_all();
}

LAB_CASE(
    LayoutChanges, AttributesAndDataSurviveEachOthersMoves, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "data, extended attributes, ACLs and quotas stay correct when data or an attribute moves into or out of the inode")) {
  change_layouts(lab, 2);
}

LAB_CASE(
    LayoutChanges, DataLeavesEachLayoutInEachWay, OnFileSystem("ocfs2"), ForFuzzing(), Nightly(),
    Guards(
        "data and attributes stay correct for each combination of an inode's layout and a change that moves its data")) {
  change_layouts(lab, kStartStates.size());
}

}  // namespace layout_change_cases
}  // namespace o2lab
