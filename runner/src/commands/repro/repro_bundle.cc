// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_bundle.h"

#include <fmt/format.h>
#include <signal.h>

#include <cstdlib>

#include "base/error.h"
#include "base/files/archive.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "caseapi/case_spec.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "cli/command.h"
#include "cli/schedule_file.h"
#include "commands/repro/bundle_strategy.h"
#include "judge/failure/failure_signature.h"
#include "report/formats/json.h"
#include "report/formats/terminal_text.h"
#include "run/run_trials.h"
#include "worker/bundle.h"
#include "worker/kvm_choice.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

constexpr const char* kBundledProgramPath = "bin/o2lab";

BundledCase parse_bundled_case(const nlohmann::json& manifest, const fs::path& bundle) {
  try {
    const nlohmann::json& in = manifest.at("repro");
    BundledCase out{in.at("case"),         in.at("kernel"),
                    in.at("topology"),     in.at("seed"),
                    in.at("schedule"),     in.at("no_faults"),
                    in.at("naive_disk"),   in.at("failure").get<FailureSignature>(),
                    accel_and_clock_in(in)};
    for (const std::string* name : {&out.kernel, &out.topology})
      if (name->empty() || contains(*name, "/"))
        fail(ErrorKind::input, "{}: {}: \"{}\" is not a valid name", bundle.native(), kManifestName, *name);
    return out;
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}: {}", bundle.native(), kManifestName, error.what());
  }
}

/// Checks that the bundle has the files that a run needs. Its other files only help with debugging.
void require_bundle_files(const nlohmann::json& manifest, const BundledCase& bundled,
                          const fs::path& bundle) {
  for (const auto& piece : manifest.at("pieces")) {
    const auto name = piece.at("name").get<std::string>();
    if (piece.contains("missing") &&
        (is_required_in_bundle(name, bundled.kernel) || name == bundled.schedule))
      fail(ErrorKind::input, "{}: the required file {} is missing: {}", bundle.native(), name,
           piece.at("missing").get<std::string>());
  }
}

RunOptions run_options_for_bundle(const RunOptions& given, const BundledCase& bundled, const fs::path& root) {
  RunOptions out = given;
  out.repository = root;
  out.flavour = bundled.kernel;
  out.topology = (root / "lab" / bundled.topology).native();
  out.seed = bundled.seed;
  out.no_faults = bundled.no_faults;
  out.naive_disk = bundled.naive_disk;
  out.max_shrink_tries = 0;
  out.max_bundles = 0;
  if (!bundled.schedule.empty()) out.schedule = read_fault_schedule(root / bundled.schedule);
  return out;
}

/// A pass under TCG would say nothing about a race that needs KVM, so only the user may choose that.
void require_accelerator_of_bundle(const AccelAndClock& recorded, const RunOptions& given,
                                   const fs::path& bundle) {
  if (recorded.accel != name_of(Accel::kvm) || given.accel != Accel::automatic) return;
  if (const KvmProbe kvm = probe_kvm(); !kvm.usable)
    fail(
        ErrorKind::environment,
        "{}: the case failed under KVM, which is not usable here: {}: use another host, or add --accel tcg to try emulation",
        bundle.native(), kvm.reason);
}

void warn_if_run_differs_from_bundle(const AccelAndClock& recorded, const RunOptions& run) {
  const AccelAndClock now = requested_accel_and_clock(run);
  if ((!recorded.accel.empty() && now.accel != recorded.accel) ||
      (!recorded.clock.empty() && now.clock != recorded.clock))
    print_remark("warning: the case failed with{}, so a pass with other options proves nothing",
                 recorded.command_suffix());
}

/// Returns why the bundle lacks its own program; empty if it has one.
std::string missing_program_reason(const nlohmann::json& manifest) {
  for (const auto& piece : manifest.at("pieces"))
    if (piece.at("name") == kBundledProgramPath) return piece.value("missing", "");
  return "the manifest lists none";
}

/// Runs the bundle's own o2lab through its repro.sh. That script reports any dependency that this host lacks.
int run_bundled_program(const fs::path& root, const RunOptions& options, int max_runs, const StopFd& stop) {
  std::vector<std::string> argv{
      (root / "repro.sh").native(), "--accel",   name_of(options.accel),      "--repeat",
      std::to_string(max_runs),     "--results", options.results_dir.native()};
  if (options.clock) argv.insert(argv.end(), {"--clock", requested_accel_and_clock(options).clock});
  if (!options.libvirt_uri.empty()) argv.insert(argv.end(), {"--connect", options.libvirt_uri});
  std::fflush(stdout);
  // The bundled program is deleted afterwards, so the commands that it suggests must name this program.
  const OriginalCommandLine typed{{}, fs::current_path(), options.command};
  Process process = Process::start({argv,
                                    {{kOriginalCommandVariable, json_text(nlohmann::json(typed))},
                                     {kInvokedNameEnvVar, program_invocation_name}},
                                    {}});
  std::optional<ExitStatus> status;
  while (!status && !stop.raised()) status = process.wait(Deadline::in(200ms));
  if (!status) {
    process.signal(SIGTERM);
    process.wait(Deadline::in(60s));
    return kInterrupted;
  }
  constexpr int kNotStarted = 126;  // the shell exits with 126 or 127 if it cannot run a program
  return status->signal == 0 && status->code < kNotStarted ? status->code : 3;
}

}  // namespace

bool is_bundle(const std::string& argument) {
  return argument.ends_with(".tar.zst") || contains(argument, "/") ||
         fs::exists(fs::path(argument) / kManifestName);
}

int repro_bundle(const fs::path& bundle, const RunOptions& options, int max_runs, const StopFd& stop) {
  std::error_code error;
  if (!fs::exists(bundle, error)) fail(ErrorKind::input, "{}: no such bundle", bundle.native());
  std::unique_ptr<TemporaryDir> extracted;
  fs::path root = fs::absolute(bundle).lexically_normal();
  if (!fs::is_directory(root)) {
    extracted = std::make_unique<TemporaryDir>(cache_dir() / "bundles");
    root = extract_tar(bundle, extracted->path());
  }
  const nlohmann::json manifest = check_bundle(root);
  const BundledCase bundled = parse_bundled_case(manifest, bundle);
  require_bundle_files(manifest, bundled, bundle);
  require_accelerator_of_bundle(bundled.accel_and_clock, options, bundle);
  // The case is part of the program, and another program may have a different version of it, or none.
  const std::string missing_program = missing_program_reason(manifest);
  if (missing_program.empty() && !fs::equivalent("/proc/self/exe", root / kBundledProgramPath, error))
    return run_bundled_program(root, options, max_runs, stop);
  if (find_case(bundled.name) == nullptr)
    fail(ErrorKind::input, "{}: this program has no case {}, and the bundle lacks its own program{}",
         bundle.native(), bundled.name, missing_program.empty() ? "" : ": " + missing_program);
  if (!missing_program.empty())
    print_remark("the bundle lacks its own program ({}): using this program's version of the case",
                 missing_program);
  for (const auto& piece : manifest.at("pieces"))
    if (const std::string name = piece.at("name"); name.starts_with("cases/") && piece.contains("missing"))
      print_remark("the bundle lacks {}, which its script uses: {}", to_truncated_line(name),
                   to_truncated_line(piece.value("missing", "")));
  modify_case(bundled.name, [&](CaseSpec& spec) {
    for (const nlohmann::json& value : manifest.at("repro").value("settings", nlohmann::json::array()))
      apply_setting({value.value("name", ""), value.value("text", ""), bundle.native()}, spec);
    spec.shape = manifest.at("repro").value("shape", spec.shape);
    if (!spec.stack.empty()) apply_stack_defaults(spec);
  });
  // The recorded requirements include those from the command line of the run.
  if (const nlohmann::json& repro = manifest.at("repro"); repro.contains("requirements"))
    modify_case(bundled.name, [&](CaseSpec& spec) {
      const fs::path beside_script = spec.requirements.disk_image;
      spec.requirements = requirements_from_text(repro.at("requirements"), bundle.native());
      // A bundle has only a small image of a script's header. Another image may be beside the bundle.
      const fs::path recorded = spec.requirements.disk_image;
      for (const fs::path& image : {fs::absolute(bundle).parent_path() / recorded.filename(), beside_script})
        if (std::error_code ignored;
            image.filename() == recorded.filename() && fs::is_regular_file(image, ignored))
          spec.requirements.disk_image = image;
    });
  // O2LAB_ROOT makes the program look for topologies, kernels and images in the bundle.
  ::setenv("O2LAB_ROOT", root.c_str(), 1);
  check_host_requirements(options.results_dir);
  RunOptions bundle_options = run_options_for_bundle(options, bundled, root);
  apply_accel_and_clock(bundle_options, bundled.accel_and_clock);
  warn_if_run_differs_from_bundle(bundled.accel_and_clock, bundle_options);
  BundleStrategy strategy(bundled, bundle_options, max_runs);
  return run_trials(strategy, bundle_options, {}, stop);
}

}  // namespace o2lab
