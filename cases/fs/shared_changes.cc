// SPDX-License-Identifier: GPL-2.0-or-later
// Cache coherency cases: one node changes something that another node has just read, and does not sync.
#include <gtest/gtest.h>

#include "same_data.h"
#include "stack/file_systems.h"
#include "used_disk.h"

namespace o2lab {
namespace shared_changes_cases {

/// One change that node 1 makes and node 2 must see. The fields hold shell commands, which run in a separate
/// directory for each change.
struct CoherencyTest {
  const char* name;     ///< name of the change and of its directory
  const char* prepare;  ///< shell commands that create the initial state on node 1
  const char* change;   ///< shell commands that make the change on node 1
  /// Shell commands that print the state. They run on node 2 before the change, and on both nodes after the
  /// change.
  const char* inspect;
  const char* expected;           ///< expected output of `inspect` after the change
  const char* ability = nullptr;  ///< what the file system needs for this change; see FileSystemTraits
};

// The commands are written for sh, because starting bash for each of them is slow under emulation.
constexpr const char* kShellFunctions = R"(
as_user() { setpriv --reuid 7 --regid 7 --clear-groups "$@"; }
may() { if ("$@") >/dev/null 2>&1; then echo yes; else echo no; fi; }
io() { local f="$1" c; shift; for c; do set -- "$@" -c "$c"; shift; done; xfs_io -f "$@" $f >/dev/null; }
attributes() { local f=$1 v=$2; shift 2; { echo "# file: $f"; printf "user.%s=$v\n" "$@"; } | setfattr --restore=-; }
)";

void expect_changes_visible_on_other_node(Lab& lab, const std::vector<CoherencyTest>& changes) {
  const auto run_in_directory = [&](int node, const CoherencyTest& change, const std::string& commands) {
    const std::string script = fmt::format("{0}[ -d '/mnt/{1}' ] || mkdir '/mnt/{1}'; cd '/mnt/{1}'; {2}",
                                           kShellFunctions, change.name, commands);
    return lab.node(node).sh("set -e" + script, 120s);
  };
  const auto inspect = [&](int node, const CoherencyTest& change) {
    return run_in_directory(node, change,
                            fmt::format("set -f; echo -n $(set +ef; exec 2>&1; {})", change.inspect));
  };
  for (const CoherencyTest& change : changes) {
    if (change.ability != nullptr && !file_system_of(lab.topology()).has(change.ability)) continue;
    lab.step(change.name);
    try {
      run_in_directory(1, change, change.prepare);
      EXPECT_NE(inspect(2, change), change.expected) << change.name << ": it is so before the change";
      run_in_directory(1, change, change.change);
      for (const int node : {2, 1})
        expect_same_data(lab, inspect(node, change), change.expected,
                         fmt::format("{}, on node {}", change.name, node));
    } catch (const Error& error) {
      // Each change has its own directory, so a failed command does not affect the next one.
      if (error.kind() != ErrorKind::check) throw;
      lab.record().fail(FailureClass::expectation, error.what());
    }
  }
}

LAB_CASE(
    SharedChanges, RightsAndTimes, Nodes(2),
    Guards(
        "permissions, owners, ACLs, flags and timestamps that one node changes take effect on the other node immediately")) {
  expect_changes_visible_on_other_node(
      lab,
      {{"mode", ">f", "chmod 4600 f", "may as_user cat f; stat -c %a f", "no 4600"},
       {"owner", ">f; chmod 600 f; chown 7:7 f", "chown 70000:80000 f", "may as_user cat f; stat -c %u:%g f",
        "no 70000:80000"},
       {"ACL", ">f; setfacl -m u:7:r,o::- f", "setfacl -m u:7:- f", "may as_user cat f", "no"},
       {"ACL of a directory", "mkdir d; setfacl -m u:7:rx d", "setfacl -m u:7:- d", "may as_user ls d", "no"},
       {"default ACL", "setfacl -dm u:7:r .", "setfacl -dm u:7:- .", ">f; may as_user cat f; rm f", "no"},
       {"setuid after a write", ">f; chmod 4777 f", "as_user sh -c 'echo >>f'", "stat -c %a f", "777"},
       {"immutable", ">f", "chattr +i f", ": <f; may eval '>>f'", "no"},
       {"times", ">f", "touch -md @5000000000.123456789 f; touch -ad @1000.5 f", "stat -c '%.Y %.1X' f",
        "5000000000.123456789 1000.5", "earlier-atime"},
       {"later times", ">f", "touch -d @5000000000.5 f", "stat -c '%.1Y %.1X' f",
        "5000000000.5 5000000000.5"},
       {"time of a write", "seq 2000 >f; touch -d @1 f", "echo 1<>f", "find f -newermt @2", "f"},
       {"time of a directory", "touch -d @1 .", ">f", "find . -type d -newermt @2", "."},
       {"size above 4 GiB", "seq 2000 >f", "truncate -s 5G f; echo end >>f", "stat -c %s f; tail -c 4 f",
        "5368709124 end"}});
}

LAB_CASE(
    SharedChanges, NamesAndAttributes, Nodes(2),
    Guards(
        "names and extended attributes that one node creates, replaces or removes are visible on the other node immediately")) {
  expect_changes_visible_on_other_node(
      lab,
      {{"new name", ":", "echo new >f", "cat f", "new"},
       {"replaced file", "echo old >f; ln f kept", "echo new >g; mv g f", "cat f; stat -c %h kept", "new 1"},
       {"renamed file", "echo old >f", "mv f g", "may cat f; cat g", "no old"},
       {"one link of two", ">f; ln f g", "rm g", "may stat g; stat -c %h f", "no 1"},
       {"second link", "echo kept >f", "ln f g", "cat f; [ ! -e g ] || { rm -f f; cat g; ln g f; }",
        "kept kept"},
       {"symlink", "ln -s old l", "ln -sfn new l", "readlink l", "new"},
       {"moved directory", "mkdir -p a/d b; >a/d/f", "mv a/d b", "may stat a/d/f; ls b/d; stat -c %h a b",
        "no f 2 3"},
       {"directory made anew", "mkdir d; >d/old", "rm -r d; mkdir d; >d/new", "ls d", "new"},
       // Most names are hard links, which fill the index at a fraction of the cost of new files.
       {"indexed directory", "touch $(seq -f %040g 50)",
        "touch $(seq -f %040g 60); IFS=,; xfs_io $(seq -s, -f '-cflink %040g' 61 600) $(printf %040d 60); rm *[1-8]",
        "ls | wc -l; ls $(seq -f %040g 600) 2>/dev/null | wc -l", "120 120"},
       {"last name of a directory", "mkdir d; touch $(seq -f d/%0200g 40)", "rm d/*[0-3]?",
        "may rmdir d; ls d | wc -l", "no 1"},
       {"attribute", ">f; attributes f old a b", "attributes f new a; setfattr -x user.b f",
        "getfattr -d f | tail -n +2", "user.a=\"new\""},
       {"large attribute", ">f; attributes f $(printf %09000d 1) a", "attributes f $(printf %09000d 2) a",
        "getfattr --only-values -n user.a f | tr -s 0", "02"},
       {"indexed attributes", ">f; attributes f old $(seq 300)", "attributes f new $(seq 101 600)",
        "getfattr -d f | cut -sd= -f2 | sort | uniq -c", "500 \"new\" 100 \"old\""},
       {"attribute of a snapshot", "seq 2000 >f; attributes f $(printf %09000d 1) a; o2work call reflink f g",
        "attributes g $(printf %09000d 2) a", "getfattr --only-values -n user.a f g | tr -s 0", "0102",
        "reflink"}});
}

/// Changes to file content. `o2work runs` prints each run of equal bytes as COUNT*HEX; 0x61 is "a" and 0x62
/// is "b".
const std::vector<CoherencyTest> kContentChanges{
    {"inline data grows out", "io f 'w -S 0x61 0 100'", "io f 'w -S 0x62 20000 10'", "o2work runs f",
     "100*61 19900*00 10*62"},
    {"inline data shrinks", "io f 'w -S 0x61 0 200'", "io f 't 50' 't 150' 'fpunch 10 10'", "o2work runs f",
     "10*61 10*00 30*61 100*00"},
    {"overwrite", "io f 'w -S 0x61 0 20000' s", "io f 'w -S 0x62 5000 10'", "o2work runs f",
     "5000*61 10*62 14990*61"},
    {"shorter and longer", "io f 'w -S 0x61 0 200000' s", "io f 't 5000' 't 200000'", "o2work runs f",
     "5000*61 195000*00"},
    {"write behind the end", "io f 'w -S 0x61 0 5000'", "io f 'w -S 0x62 50000 10'", "o2work runs f",
     "5000*61 45000*00 10*62"},
    {"write into a hole", "io f 't 200000'", "io f 'w -S 0x62 90000 10'", "o2work runs f",
     "90000*00 10*62 109990*00"},
    {"direct write into a hole", "io f 't 200000'", "io '-d f' 'w -S 0x62 81920 4096'", "o2work runs f",
     "81920*00 4096*62 113984*00"},
    {"mapped write into a hole", "io f 't 200000'", "io f 'mmap -w 0 200000' 'mwrite -S 0x62 90000 10'",
     "o2work runs f", "90000*00 10*62 109990*00"},
    {"write into reserved space", "io f 'falloc 0 200000'", "io f 'w -S 0x62 90000 10'", "o2work runs f",
     "90000*00 10*62 109990*00"},
    {"punched hole", "io f 'w -S 0x61 0 200000' s", "io f 'fpunch 5000 150000'", "o2work runs f",
     "5000*61 150000*00 45000*61"},
    {"write into a punched hole", "io f 'w -S 0x61 0 200000' s",
     "io '-d f' 'r 0 192k' 'fpunch 64k 64k' 'w -S 0x62 64k 4k'", "o2work runs f",
     "65536*61 4096*62 61440*00 68928*61"},
    {"write to a clone", "io f 'w -S 0x61 0 200000'; io g 'reflink f'", "io g 'w -S 0x62 90000 10'",
     "o2work runs f g", "200000*61 90000*61 10*62 109990*61", "reflink"},
    {"write to the original", "io f 'w -S 0x61 0 200000'", "o2work call reflink f g; io f 'w -S 0x62 0 10'",
     "o2work runs f g", "10*62 199990*61 200000*61", "reflink"},
    {"direct write to a clone", "io f 'w -S 0x61 0 200000'; io g 'reflink f'", "io '-d g' 'w -S 0x62 0 4096'",
     "o2work runs f g", "200000*61 4096*62 195904*61", "reflink"},
    {"mapped write to a clone", "io f 'w -S 0x61 0 200000'; io g 'reflink f'",
     "io g 'mmap -w 0 4096' 'mwrite -S 0x62 0 10'", "o2work runs f g", "200000*61 10*62 199990*61",
     "reflink"},
    {"clones cut and punched", "io f 'w -S 0x61 0 200000'; io g 'reflink f'; io h 'reflink f'",
     "io g 't 5000'; io h 'fpunch 70000 90000'", "o2work runs h g f",
     "70000*61 90000*00 40000*61 5000*61 200000*61", "reflink"}};

void expect_content_changes_visible_on_other_node(Lab& lab, const UsedDisk& disk) {
  mount_used_disk(lab, disk);
  expect_changes_visible_on_other_node(lab, kContentChanges);
  // The audit then compares what node 1 reads from the disk with what node 2 has in its page cache.
  lab.node(1).sh("sync; echo 3 >/proc/sys/vm/drop_caches");
}

LAB_CASE(
    SharedChanges, Content, Nodes(2), Until(Ready::o2cb),
    Guards(
        "each method of changing a file or its clone changes only the intended bytes, and exposes no stale data from the disk")) {
  expect_content_changes_visible_on_other_node(lab, {.cluster = 65536});
}

LAB_CASE(SharedChanges, ContentOnSmallBlocks, OnFileSystem("ocfs2"), NotOnStorage("4k"), Nightly(), Nodes(2),
         Until(Ready::o2cb),
         Guards("each method of changing a file changes only the intended bytes, with blocks of 512 bytes")) {
  expect_content_changes_visible_on_other_node(lab, {.block = 512});
}

LAB_CASE(
    SharedChanges, PagesUnderWriteback, Nodes(2), Until(Ready::o2cb),
    Guards(
        "a node releases the lock on a file only after its pages are written and invalidated, however slow its disk is")) {
  // The volume is mounted with data=writeback, because with data=ordered a journal commit would write the
  // dirty pages before the hole is punched.
  mount_used_disk(lab, {.mount_options = "data=writeback"});
  lab.node(1).sh("xfs_io -f -c 'pwrite -S 0x61 0 64k' -c fsync /mnt/f");
  // Node 1 opens the file now, because a later open would take a shared lock before the hole punch.
  const auto puncher = lab.node(1).start("exec stdbuf -oL xfs_io /mnt/f");
  puncher->write("file\n");
  lab.wait_until("node 1 to open the file", 30s, [&] {
    return PredicateResult{!puncher->lines().empty(), "it has not"};
  });
  const Undo slow = lab.fault_disk(lab.node(2), disk_delay(500ms).writes().but_heartbeat());
  lab.node(2).sh("xfs_io -c 'pwrite -S 0x62 0 64k' /mnt/f");
  puncher->write("fpunch 0 8k\nquit\n");
  puncher->wait(Deadline::in(60s)).check();
  for (Node* node : lab.nodes())
    expect_same_data(lab, node->sh("o2work runs /mnt/f"), "8192*00\n57344*62\n",
                     "the file on " + node->name());
}

}  // namespace shared_changes_cases
}  // namespace o2lab
