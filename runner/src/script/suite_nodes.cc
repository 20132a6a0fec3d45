// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/suite_nodes.h"

#include "base/error.h"
#include "base/files/archive.h"
#include "base/files/temporary_dir.h"
#include "stack/o2cb_script.h"

namespace o2lab {

namespace {

// Changes go to a tmpfs overlay, because the suite's disk is read-only and shared by all nodes.
constexpr const char* kInstallSuiteScript = R"sh(set -e
own=/run/o2lab-suite
mkdir -p {0} $own/lower $own/changes
blockdev --flushbufs /dev/suite # a node restored from a checkpoint may have cached another disk
mount -t erofs,ext4 -o ro /dev/suite $own/lower
mount -t tmpfs -o mode=0755 suite $own/changes
mkdir $own/changes/written $own/changes/work
mount -t overlay -o lowerdir=$own/lower,upperdir=$own/changes/written,workdir=$own/changes/work suite {0}
(umask 077 && mkdir -p /root/.ssh && cat >/root/.ssh/id_ed25519) <<'KEY'
{1}
KEY
# Open MPI 4 reads the first file, Open MPI 5 the second.
echo '{2}' | tee /etc/openmpi/openmpi-default-hostfile >/etc/openmpi/prte-default-hostfile
)sh";

constexpr const char* kArchiveWrittenFilesScript = R"sh(cd /run/o2lab-suite/changes &&
find written -type f -size -4097k -print0 | tar --null --files-from=- --hard-dereference -cf -)sh";

std::string host_list(int nodes, const char* separator) {
  std::string out;
  for (int node = 1; node <= nodes; ++node)
    out += (out.empty() ? "" : separator) + fmt::format("node{}", node);
  return out;
}

}  // namespace

std::string install_suite_script(const fs::path& dir, const std::string& key, int nodes) {
  return fmt::format(fmt::runtime(kInstallSuiteScript), shell_quoted(dir), key, host_list(nodes, "\n"));
}

void install_suite(Lab& lab, const fs::path& dir) {
  lab.step("bring the suite to all nodes");
  const std::string script = install_suite_script(
      dir, read_file(lab.cluster().plan().runtime_dir / "user_key"), lab.cluster().size());
  on_each(lab.nodes(), [&](Node& node) { node.sh(script, 60s); });
}

std::string suite_command(const SuiteProgram& program, int nodes, int node) {
  return fmt::format(
      "exec 2>&1; cd {} || exit; export O2LAB_NODE={} O2LAB_NODES={} O2LAB_HOSTS='{}' O2LAB_MOUNT={} O2LAB_DEVICE={}\n{}",
      shell_quoted(program.dir), node, nodes, host_list(nodes, " "), o2cb_script::mount_point(0),
      o2cb_script::device(0), program.command);
}

std::string fetch_written_files(Node& node, const fs::path& into) {
  try {
    const CommandResult found = node.run(kArchiveWrittenFilesScript, 60s).check();
    const TemporaryDir staging(into.parent_path());
    const fs::path archive = staging.path() / "written.tar";
    write_file(archive, found.out);
    // GNU tar writes zero padding even for an empty archive, so only a non-zero byte shows that there are
    // files.
    if (found.out.find_first_not_of('\0') != std::string::npos)
      fs::rename(extract_tar(archive, staging.path()), into);
    return {};
  } catch (const std::exception& error) {
    return error.what();
  }
}

}  // namespace o2lab
