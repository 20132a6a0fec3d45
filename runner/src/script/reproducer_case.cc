// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/reproducer_case.h"

#include <fcntl.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "caseapi/lab.h"
#include "caseapi/setting_values.h"
#include "caseapi/settings.h"
#include "judge/audits/taint_audit.h"
#include "judge/case_skip.h"
#include "judge/setup_failure.h"
#include "kernel/kernel_builder.h"
#include "reproducer/reproducer_file.h"
#include "reproducer/reproducer_needs.h"
#include "reproducer/reproducer_program.h"
#include "reproducer/reproducer_watch.h"
#include "script/capped_file.h"
#include "script/script_case.h"
#include "script/script_header.h"
#include "script/script_notes.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

/// Longer than twice the kernel's hung task timeout of 120 s, so that the kernel reports a process that
/// cannot be killed before the lab gives up.
constexpr Duration kReproducerStepTimeout = 300s;

constexpr Duration kDefaultReproducerTimeLimit = 60s;
/// The exit status with which a test program declares that it cannot run, as in Automake and Meson.
constexpr int kExitCodeSkip = 77;

std::string text_of_setting(const CaseSpec& spec, const char* name) {
  const SettingValue* value = last_value_of(spec.settings, name);
  return value != nullptr ? value->text : "";
}

/// A shell command on node 1. It runs through `o2lab exec`, so that a kernel report can abort the wait for
/// it.
class ReproducerCommand {
 public:
  /// The output goes to the file `log_name` of the case. `input` is a file descriptor for stdin, or -1.
  ReproducerCommand(Lab& lab, const std::string& command, const char* log_name, int input = -1)
      : lab_(lab),
        log_path_(lab.cluster().plan().log_dir / log_name),
        log_(log_path_),
        process_(Process::start({.argv = {fs::read_symlink("/proc/self/exe").native(), "exec", "--lab",
                                          current_lab_id(), "node1", "--", command},
                                 .env = {{"O2LAB_ROOT", repository_root().native()}},
                                 .out = log_path_,
                                 .in = input})) {}
  ReproducerCommand(const ReproducerCommand&) = delete;
  ReproducerCommand& operator=(const ReproducerCommand&) = delete;
  ~ReproducerCommand() {
    process_.stop_group(2s);
    log_.shrink_to_head_and_tail();
  }

  /// Waits until the command ends or `limit` has passed. Returns nothing if the command is still running.
  std::optional<ExitStatus> wait(const std::string& what, Duration limit) {
    const TimePoint started = Clock::now();
    const Deadline deadline = Deadline::in(limit);
    std::optional<ExitStatus> status;
    lab_.wait_until(what, limit + kReproducerStepTimeout, [&] {
      status = process_.poll();
      log_.punch_hole_between_head_and_tail(log_.size());
      return PredicateResult{status || deadline.passed(), ""};
    });
    lab_.events().add(1, event_type::kSshCommand,
                      {{"command", "wait for " + what},
                       {"ms", (Clock::now() - started) / 1ms},
                       {"status", status ? status->text() : "unfinished"}});
    return status;
  }
  std::string output() const { return log_.read(0, log_.size(), CappedFile::kBytesKeptAtEachEnd); }
  std::string describe_last_output() const {
    const std::string line = last_log_line(log_, log_.size());
    return line.empty() ? "it printed nothing" : "its last line: " + line;
  }

 private:
  Lab& lab_;
  const fs::path log_path_;
  CappedFile log_;
  Process process_;
};

/// Runs one of the lab's own commands on node 1, and returns its output.
std::string run_reproducer_step(Lab& lab, const std::string& step, const std::string& command,
                                int input = -1) {
  ReproducerCommand running(lab, command, "reproducer-step.log", input);
  const std::optional<ExitStatus> status = running.wait("node1 to " + step, kReproducerStepTimeout);
  if (!status) fail(ErrorKind::timeout, "node1 did not {} within {}", step, human(kReproducerStepTimeout));
  if (!status->ok())
    fail(ErrorKind::check, "node1 could not {}: {}; {}", step, status->text(),
         running.describe_last_output());
  return running.output();
}

void copy_reproducer_to_node(Lab& lab, const std::map<std::string, fs::path>& files) {
  for (const auto& [name, path] : files) {
    const UniqueFd input(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!input) fail_errno("open " + path.native());
    run_reproducer_step(lab, "receive " + name,
                        fmt::format("cat >{0}/{1} && chmod +x {0}/{1}", kReproducerNodeDir, name),
                        input.get());
  }
}

/// Waits for the report that has tainted the kernel, which aborts the wait. The report never arrives if the
/// program has silenced the console.
void fail_by_kernel_taint(Lab& lab) {
  const Deadline deadline = Deadline::in(10s);
  lab.wait_until("the report of a WARN or an oops", kReproducerStepTimeout, [&] {
    return PredicateResult{deadline.passed(), ""};
  });
  lab.record().fail(
      FailureClass::kernel,
      "the program has tainted the kernel with a WARN or an oops that the console does not show");
}

/// Returns which feature the program uses that the kernel of the node lacks, or an empty string.
std::string lacking_feature_reason(Node& node, const std::string& source) {
  for (const KernelFeature& feature : kernel_features_used_by(source))
    if (!node.run(fmt::format("test -e {}", feature.file)).ok())
      return fmt::format("the program uses {}, which this kernel lacks: {}", feature.name, feature.remedy);
  return "";
}

/// Skips the case unless the program has reached a file system. `ending` describes how the program ended.
void require_reproducer_activity(Lab& lab, const ReproducerActivity& activity, const std::string& ending) {
  if (!activity.was_traced)
    throw CaseSkipped(
        "cannot tell whether the program touched a file system: build the kernel with CONFIG_KPROBE_EVENTS");
  if (activity.mounted || activity.used_cluster_code) return;
  if (activity.tried_cluster_mount)
    return lab.record().warn({"the kernel refused every mount of the program; node1.dmesg has the reason"});
  lab.record().warn({ending});
  throw CaseSkipped("the program mounted nothing and touched no cluster file system");
}

}  // namespace

CaseSpec load_reproducer(const fs::path& file) {
  const std::string text = read_reproducer(file);
  CaseSpec spec = script_spec(fs::absolute(file), comments_as_script(file, text));
  if (!spec.real_time)
    reject_setting(*last_value_of(spec.settings, "Clock"),
                   "a reproducer always runs in real time: remove the line");
  const auto has = [&](const char* name) { return last_value_of(spec.settings, name) != nullptr; };
  if (!has("Guards")) spec.guards = file.filename().native() + " causes no kernel report";
  if (!has("Nodes")) spec.nodes = 1;
  const bool describes_cluster =
      std::ranges::any_of(std::array{"Ready", "Fs", "Stack", "Format", "Mode", "Mount", "Storage",
                                     "DiskImage", "DiskSize", "Heartbeat", "Service"},
                          has);
  if (mounts_damaged_images(file, text) && !describes_cluster) spec.ready = Ready::booted;
  // syzkaller's programs keep several images in memory at once.
  if (is_generated_by_syzkaller(file, text) && spec.requirements.memory == 0)
    spec.requirements.memory = 1ULL << 30;
  return spec;
}

void require_runnable_reproducer(const fs::path& file) {
  if (is_reproducer(file)) prepare_reproducer_program(file, {});
}

void run_reproducer(Lab& lab) {
  // The program could pass only because its mount of a GFS2 image fails.
  if (has_deferred_modules(kernel_of(lab.cluster().plan(), 1)))
    throw CaseSkipped("the kernel was built without gfs2.ko: make kernel");
  const fs::path file = lab.spec().file;
  const std::string text = read_reproducer(file);
  const Duration time_limit = lab.spec().time_limit.value_or(kDefaultReproducerTimeLimit);
  for (const Finding& warning : read_header(file, parse_script(comments_as_script(file, text))).warnings)
    lab.record().warn(warning);
  const fs::path stored = lab.cluster().plan().log_dir / stored_reproducer_name(file);
  write_file(stored, text);
  ReproducerProgram program = prepare_reproducer_program(
      file, split_words(text_of_setting(lab.spec(), "Arguments")), lab.cluster().plan().accel != Accel::kvm);
  if (is_syz_program(file)) program.files[stored.filename()] = stored;
  lab.step("prepare the program");
  std::string lacking_feature;
  try {
    run_reproducer_step(lab, "set up the tracing", reproducer_script::set_up());
    copy_reproducer_to_node(lab, program.files);
    lacking_feature = lacking_feature_reason(lab.node(1), text);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::check) throw;
    return lab.record().fail(FailureClass::infra, setup_finding(error));
  }

  // The step includes the cleanup, because the report of a crash may arrive after the program has ended.
  lab.step("run the program");
  ReproducerCommand running(
      lab, reproducer_script::run(program.command, text_of_setting(lab.spec(), "Directory")), "program.log");
  const std::optional<ExitStatus> status = running.wait("the program to end", time_limit);
  const std::string ending =
      fmt::format("the program {}; {}",
                  status ? "ended with " + status->text() : "was stopped after " + human(time_limit),
                  running.describe_last_output());
  const ReproducerActivity activity = parse_reproducer_activity(
      run_reproducer_step(lab, "stop the program and unmount its images", reproducer_script::finish()));

  lab.record().set_step("");
  if (activity.tainted_kernel && !read_error_taint_flags(lab.node(1)).empty())
    return fail_by_kernel_taint(lab);
  // The program has run in spite of a lacking feature, because a crash is a result in any case.
  if (!lacking_feature.empty()) throw CaseSkipped(lacking_feature);
  for (const SetupComplaint& complaint : setup_complaints_in(running.output())) {
    if (complaint.is_decisive) throw CaseSkipped("the program could not set itself up: " + complaint.line);
    lab.record().warn({complaint.line});
  }
  require_reproducer_activity(lab, activity, ending);
  if (status && status->ok()) return;
  // A program of syzkaller ignores the results of its calls, and exits with an error only if it cannot go on.
  const bool has_only_refused_mounts = !activity.mounted && !activity.used_cluster_code;
  if (status &&
      (status->code == kExitCodeSkip || (is_generated_by_syzkaller(file, text) && !has_only_refused_mounts)))
    throw CaseSkipped("gave up: " + ending);
  // An endless loop is the usual form of a reproducer, but a hang looks the same. So the limit only warns.
  if (!status || is_generated_by_syzkaller(file, text))
    lab.record().warn({ending});
  else
    lab.record().fail(FailureClass::expectation, ending);
}

}  // namespace o2lab
