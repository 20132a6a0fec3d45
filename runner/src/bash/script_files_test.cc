// SPDX-License-Identifier: GPL-2.0-or-later
#include "bash/script_files.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace script_files_test {

TEST(ScriptFiles, FindsFilesNamedRelativeToTheScriptDirectory) {
  const TemporaryDir dir(testing::TempDir());
  fs::create_directory(dir.path() / "data");
  for (const char* name : {"h", "a b.c", "b.c", "data/x", "data/y", "sync"})
    write_file(dir.path() / name, "");
  write_file(dir.path() / "data/lib.bash", "cat \"${BASH_SOURCE[0]%/*}/x\"\n");
  fs::create_directories(dir.path() / "tree/.git");
  for (const char* name : {"tree/.git/config", "tree/t", "big.img", "small.img"})
    write_file(dir.path() / name, "");
  fs::resize_file(dir.path() / "big.img", 300 << 20);
  const TemporaryDir outside(testing::TempDir());
  write_file(outside.path() / "private", "");
  fs::create_symlink(outside.path() / "private", dir.path() / "tree/file-link");
  fs::create_symlink(outside.path(), dir.path() / "tree/folder-link");
  fs::create_symlink("../h", dir.path() / "tree/inner-link");
  // "!" marks a file that cannot be copied with the script.
  for (const auto& [text, wanted] : std::vector<std::pair<const char*, const char*>>{
           {"nodes \"echo $(gzip -c \"$(dirname \"$0\")/h\" | base64)\"; sync", "h;"},
           {"node1 'cat >f' <\"${0%/*}/a b.c\"", "a b.c;"},
           {"f() { copy \"$here\"/*.c node1:; }\nhere=$(cd \"$(dirname \"$0\")\" && pwd)\nsync",
            "a b.c;b.c;"},
           {"self=$(readlink -f \"$0\")\nd=`dirname $self`/data\ncat ${d}/y", "data/y;"},
           {"copy \"$(dirname \"$0\")/data\" node1:", "data/lib.bash;data/x;data/y;"},
           {"source \"$(dirname \"$0\")/data/lib.bash\"", "data/lib.bash;data/x;"},
           {"cd \"$(dirname \"$0\")\"\n./h >out; cc b.c", "b.c;h;"},
           {"d=$(dirname \"$0\")\ncat $d/../up $d/none $d/$name; make -C $d", "$name!;../up!;./!;none!;"},
           {"dir=$(dirname \"$0\"); dir=/mnt; node1 mkdir $dir/data; ls $dir/h", "$dir/h!;"},
           {"dir=$(dirname \"$0\"); dir=$(realpath \"$dir\"); cat $dir/h", "h;"},
           {"f=/mnt/$(basename \"$0\")/x; d=$(dirname \"$f\"); ls $d/data", ""},
           {"rm -rf \"$(dirname \"$0\")/data\"; copy node1:/f \"$(dirname \"$0\")/data\"", ""},
           {"cd \"$(dirname \"$0\")\"; node1 touch h; echo b.c; refuse nodes ls data; grep '.*' /f", ""},
           {"cd \"$(dirname \"$0\")\"; copy data node1:/root/; cp *.c /tmp; make -C tree",
            "a b.c;b.c;data/lib.bash;data/x;data/y;tree!;"},
           {"copy \"$(dirname \"$0\")/tree/\" node1:",
            "tree/.git!;tree/file-link!;tree/folder-link!;tree/inner-link;tree/t;"},
           {"cat \"$(dirname \"$0\")\"/*.img", "big.img!;small.img;"},
           {"copy h node1:", "h!;"},
           {"# $(dirname \"$0\")/h\nnode1 cat /h $other/h; sync", ""},
       }) {
    std::string found;
    for (const ScriptFile& file : files_used_by_script(dir.path() / "a.sh", text))
      found += file.name + (file.skip_reason.empty() ? ";" : "!;");
    EXPECT_EQ(found, wanted) << text;
  }
}

}  // namespace script_files_test
}  // namespace o2lab
