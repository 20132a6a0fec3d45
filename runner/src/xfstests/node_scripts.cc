// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/node_scripts.h"

#include <fmt/format.h>

#include "base/shell_words.h"
#include "stack/o2cb_script.h"
#include "xfstests/configuration.h"

namespace o2lab {

namespace {

// Changes go to an overlay, because the suite's disk is read-only. `su -` needs the home directories.
constexpr const char* kMountXfstests = R"sh(set -e
dir=/run/xfstests
mkdir -p /xfstests /mnt1 $dir/lower $dir/upper $dir/work $dir/results
mount -t erofs,ext4 -o ro /dev/suite $dir/lower
mount -t overlay -o lowerdir=$dir/lower,upperdir=$dir/upper,workdir=$dir/work xfstests /xfstests
for user in fsgqa fsgqa2 123456-fsgqa; do install -d -o $user -g $user /home/$user; done
ldconfig
ln -sfn /proc/self/fd /dev/fd
[ ! -d /sys/module/scsi_debug ] || modprobe -r scsi_debug
: >$dir/empty.config
)sh";

// Every test evaluates common/config and calls init_rc. That takes 150 processes, and gives the same result
// each time.
constexpr const char* kSaveXfstestsConfiguration = R"sh(cd /xfstests
export here=$PWD SRC_DIR=tests QA_CHECK_FS=true MSGVERB=text:action DM_DISABLE_UDEV=1
export HOST_OPTIONS=/run/xfstests/empty.config RESULT_BASE=/run/xfstests/results TEST_DIR=/mnt SCRATCH_MNT=/mnt1
export TEST_DEV=$(realpath /dev/shared0) SCRATCH_DEV=$(realpath /dev/scratch) LOGWRITES_DEV=$(realpath /dev/logwrites)
iam=check tmp=/tmp/setup seqres=/tmp/setup
. common/exit
. common/test_names
. common/config
declare -f >/run/xfstests/config-functions
. common/rc
init_rc
declare -px >/run/xfstests/environment
)sh";

// Bash reads this file before the test. The first `. common/rc` then uses the saved configuration. Any later
// one, and any other script, evaluates the configuration as usual.
constexpr const char* kXfstestsPrelude = R"sh(unset BASH_ENV
. /run/xfstests/config-functions
.() {
  case $1 in
    common/config) ;;
    ./common/rc)
      builtin . "$1"
      unset -f .
      eval "init_rc() { $(declare -f init_rc); }"
      [[ -n $seq ]] || return 0
      echo 250 >/proc/self/oom_score_adj
      o2lab_hook_exit
      eval "o2lab$(declare -f _register_cleanup)"
      _register_cleanup() { o2lab_register_cleanup "$@" && o2lab_hook_exit; } ;;
    *) builtin . "$@" ;;
  esac
}
o2lab_hook_exit() {
  eval "set -- $(trap -p EXIT)"
  (($# != 4)) || trap "o2lab_pause; $3" EXIT
}
# The nodes can be compared only while nothing writes, and while no mount hides files. Thousands of files would
# take minutes.
o2lab_pause() {
  local before=$?
  if [[ $status == 0 && -e $RESULT_DIR/require_test && ! -e $seqres.notrun && $BASHPID == "$$" &&
    -z $(jobs -rp) && $(</proc/mounts) != *" /mnt/"* ]] &&
    ! find /mnt -printf . 2>/dev/null | read -rN 300; then
    echo paused >/proc/$PPID/fd/3
    read -r _ </proc/$PPID/fd/4
  fi
  return $before
}
)sh";

constexpr const char* kRunOneXfstest = R"sh(echo "session $$"
exec 3>&1 4<&0 </dev/null 2>&1
cd /xfstests || exit
. /run/xfstests/environment
export seqnum=$1 RESULT_DIR=$RESULT_BASE/${1%/*} MKFS_OPTIONS=$2 date_time
[[ -z $3 ]] || export MOUNT_OPTIONS="$MOUNT_OPTIONS -o $3" TEST_FS_MOUNT_OPTS="$TEST_FS_MOUNT_OPTS -o $3"
mkdir -p "$RESULT_DIR"
printf -v date_time '%(%F %T)T'
echo "run fstests $seqnum at $date_time" >/dev/kmsg
: >"$RESULT_DIR/check_dmesg"
echo -500 >/proc/self/oom_score_adj
# This test mistakes the semaphore of an o2cb heartbeat region for its own.
isolate=
[[ $seqnum != generic/478 ]] || isolate='unshare --ipc'
BASH_ENV=/run/xfstests/prelude $isolate bash "./tests/$seqnum" >/run/xfstests/output 2>&1 3>&- 4<&-
echo "status $?"
iam=check tmp=/tmp/$$ seqres=$RESULT_BASE/$seqnum
if [[ -e $seqres.notrun ]]; then
  reason=$(<"$seqres.notrun")
  printf 'notrun %s\nend\n' "${reason//$'\n'/ }"
  exit
fi
for file in core core.*; do [[ ! -f $file ]] || echo "core $file"; done
. /run/xfstests/prelude
. ./common/rc >&2 || exit
if [[ $(</proc/mounts) == *" /mnt1 "* ]]; then error=$(umount /mnt1 2>&1) || echo "umount ${error//$'\n'/ }"; fi
if [[ $(</proc/mounts) != *" /mnt "* ]]; then error=$(_test_mount 2>&1) || echo "mount ${error//$'\n'/ }"; fi
[[ ! -e $RESULT_DIR/require_scratch ]] || echo scratch
_check_dmesg >/dev/null 2>&1 || echo dmesg
echo end
)sh";

std::string command_to_write_script(const char* name, const char* text) {
  return fmt::format("cat >$dir/{} <<'END_OF_SCRIPT'\n{}END_OF_SCRIPT\n", name, text);
}

}  // namespace

std::string xfstests_setup_script(const std::string& suite_hash) {
  return fmt::format("# xfstests {}\n", suite_hash) + kMountXfstests +
         command_to_write_script("save-configuration", kSaveXfstestsConfiguration) +
         command_to_write_script("prelude", kXfstestsPrelude) +
         command_to_write_script("run", kRunOneXfstest) +
         "bash $dir/save-configuration </dev/null\n"
         "[ -s $dir/environment ]\n"
         "dmesg -C\n";
}

std::string xfstests_run_command(const Topology& topology, const std::string& test, bool with_quota) {
  const std::string region = topology.heartbeat_mode == HeartbeatMode::user
                                 ? o2cb_script::make_region(topology, kScratchUuid, 1, 1)
                                 : "";
  return region + "exec setsid -w bash /run/xfstests/run " +
         shell_line(
             {test, scratch_mkfs_options(topology, with_quota), topology.requirements.mount_options()});
}

}  // namespace o2lab
