// SPDX-License-Identifier: GPL-2.0-or-later
#include "reproducer/reproducer_watch.h"

#include <fmt/format.h>

#include "base/shell_words.h"
#include "base/text/strings.h"
#include "reproducer/reproducer_program.h"

namespace o2lab {

namespace {

// The probed functions are called through pointers, so the compiler cannot inline them. A probe on a module
// that is not loaded takes effect when the module is loaded. Which of the three mount helpers exist depends
// on the Linux version; mount_bdev() returns a pointer.
constexpr const char* kReproducerSetUpScript = R"sh(
mkdir -p $files/work
cat /proc/sys/kernel/tainted >$files/tainted
mkdir $instance
echo 64 >$instance/buffer_size_kb
echo 0 >$instance/options/overwrite
echo 1 >$instance/options/event-fork
probe() { { echo "$*" >>$probes; } 2>/dev/null || :; }
for function in ocfs2:ocfs2_permission ocfs2:ocfs2_getattr ocfs2:ocfs2_statfs \
    gfs2:gfs2_permission gfs2:gfs2_getattr gfs2:gfs2_statfs \
    ocfs2_dlmfs:dlmfs_mkdir ocfs2_dlmfs:dlmfs_file_open ocfs2_stack_user:ocfs2_control_open \
    ocfs2_nodemanager:o2nm_cluster_group_make_group ocfs2_nodemanager:o2nm_node_group_make_item \
    ocfs2_nodemanager:o2hb_heartbeat_group_make_item dlm:device_write dlm:make_cluster; do
  probe p:reproducer/used $function
done
for function in ocfs2:ocfs2_fill_super gfs2:gfs2_fill_super; do probe p:reproducer/tried $function; done
for function in get_tree_bdev get_tree_bdev_flags mount_bdev; do
  probe r:reproducer/mounted $function 'result=$retval:s32'
done
events=$instance/events/reproducer
[ ! -e $events/mounted ] || echo 'result >= 0 || result < -4095' >$events/mounted/filter
)sh";

// The events are enabled only after the `cd`, so that the shell's own access to the directory is not counted.
constexpr const char* kReproducerStartScript = R"sh(
instance=$1 && cd "$2" && shift 2 && echo $$ >$instance/set_event_pid &&
{ [ ! -e $instance/events/reproducer ] || echo 1 >$instance/events/reproducer/enable; } && exec "$@")sh";

// The kernel adds each new descendant to set_event_pid, and removes it when it has been reaped.
constexpr const char* kReproducerFinishScript = R"sh(
while pids=$(cat $instance/set_event_pid) && [ -n "$pids" ]; do
  kill -9 $pids 2>/dev/null || :
  sleep 0.1
done
[ ! -e $instance/events/reproducer/used ] || echo traced
grep -oE ': (used|tried|mounted): ' $instance/trace | sort -u
for device in $(losetup --noheadings --output NAME); do
  umount --all-targets --lazy $device 2>/dev/null || :
  losetup --detach $device 2>/dev/null || :
done
umount --recursive --lazy $files/work/* 2>/dev/null || :
# The flags are B, D, W and L of Documentation/admin-guide/tainted-kernels.rst.
[ $(($(cat /proc/sys/kernel/tainted) & ~$(cat $files/tainted) & 0x42a0)) = 0 ] || echo tainted
rmdir $instance
for event in used tried mounted; do { echo "-:reproducer/$event" >>$probes; } 2>/dev/null || :; done
rm -rf --one-file-system $files 2>/dev/null || :
)sh";

constexpr const char* kReproducerTraceInstance = "/sys/kernel/tracing/instances/reproducer";

std::string with_reproducer_variables(const char* script) {
  return fmt::format("set -e\nfiles={} instance={} probes=/sys/kernel/tracing/kprobe_events{}",
                     kReproducerNodeDir, kReproducerTraceInstance, script);
}

}  // namespace

std::string reproducer_script::set_up() {
  return with_reproducer_variables(kReproducerSetUpScript);
}

std::string reproducer_script::run(const std::vector<std::string>& command, const std::string& directory) {
  // The outer shell converts a fatal signal to an exit status. One stream keeps output and errors in order.
  return fmt::format("sh -c {} sh {} {} {} 2>&1; exit $?", shell_quoted(kReproducerStartScript),
                     kReproducerTraceInstance,
                     shell_quoted(directory.empty() ? fmt::format("{}/work", kReproducerNodeDir) : directory),
                     shell_line(command));
}

std::string reproducer_script::finish() {
  return with_reproducer_variables(kReproducerFinishScript);
}

ReproducerActivity parse_reproducer_activity(const std::string& output) {
  return {.was_traced = contains(output, "traced\n"),
          .mounted = contains(output, ": mounted: "),
          .tried_cluster_mount = contains(output, ": tried: "),
          .used_cluster_code = contains(output, ": used: "),
          .tainted_kernel = contains(output, "tainted\n")};
}

bool is_error_about_own_image(const KernelReport& report, bool has_lab_volumes) {
  if (report.kind != ReportKind::ocfs2_error) return false;
  // The lock tables of the lab's GFS2 volumes are named CLUSTER:volumeN.
  const bool is_foreign_gfs2 = report.title.starts_with("gfs2: fsid=") && !contains(report.title, ":volume");
  return !has_lab_volumes || contains(report.title, "device loop") || is_foreign_gfs2;
}

}  // namespace o2lab
