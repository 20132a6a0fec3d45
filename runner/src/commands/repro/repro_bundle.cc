// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_bundle.h"

#include <fmt/format.h>
#include <signal.h>

#include <cstdlib>

#include "base/archive.h"
#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/temporary_dir.h"
#include "base/valid_text.h"
#include "caseapi/case_spec.h"
#include "cli/resume.h"
#include "cli/schedule_file.h"
#include "commands/repro/bundle_strategy.h"
#include "judge/failure_signature.h"
#include "report/json.h"
#include "run/run_trials.h"
#include "worker/bundle.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

constexpr const char* kProgram = "bin/o2lab";

BundledCase wanted_of(const nlohmann::json& manifest, const fs::path& bundle) {
  try {
    const nlohmann::json& in = manifest.at("repro");
    BundledCase out{
        in.at("case"),     in.at("kernel"),    in.at("topology"),   in.at("seed"),
        in.at("schedule"), in.at("no_faults"), in.at("naive_disk"), in.at("failure").get<FailureSignature>()};
    for (const std::string* name : {&out.kernel, &out.topology})
      if (name->empty() || name->find('/') != std::string::npos)
        fail(ErrorKind::input, "{}: {}: \"{}\" is no name", bundle.native(), kManifestName, *name);
    return out;
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: {}: {}", bundle.native(), kManifestName, error.what());
  }
}

/// Checks that the bundle has the pieces that a run needs; the others are only for reading.
void require_pieces(const nlohmann::json& manifest, const BundledCase& wanted, const fs::path& bundle) {
  for (const auto& piece : manifest.at("pieces")) {
    const auto name = piece.at("name").get<std::string>();
    if (piece.contains("missing") && (is_needed(name, wanted.kernel) || name == wanted.schedule))
      fail(ErrorKind::input, "{}: it lacks {}, without which nothing runs: {}", bundle.native(), name,
           piece.at("missing").get<std::string>());
  }
}

RunOptions options_for(const RunOptions& given, const BundledCase& wanted, const fs::path& root) {
  RunOptions out = given;
  out.repository = root;
  out.flavour = wanted.kernel;
  out.topology = (root / "lab" / wanted.topology).native();
  out.seed = wanted.seed;
  out.no_faults = wanted.no_faults;
  out.naive_disk = wanted.naive_disk;
  out.shrink = 0;
  out.bundles = 0;
  if (!wanted.schedule.empty()) out.schedule = read_schedule(root / wanted.schedule);
  return out;
}

/// Returns why the bundle lacks its own program; empty if it has one.
std::string lacks_program(const nlohmann::json& manifest) {
  for (const auto& piece : manifest.at("pieces"))
    if (piece.at("name") == kProgram) return piece.value("missing", "");
  return "it names none";
}

/// Runs repro.sh of the bundle, which reports what is missing on this host.
int run_by_its_own(const fs::path& root, const RunOptions& options, int most, const StopFd& stop) {
  std::vector<std::string> argv{
      (root / "repro.sh").native(), "--accel",   name_of(options.accel),  "--repeat",
      std::to_string(most),         "--results", options.results.native()};
  if (!options.connect.empty()) argv.insert(argv.end(), {"--connect", options.connect});
  std::fflush(stdout);
  // That program is removed afterwards, so the commands that it suggests must be this one's.
  const TypedCommand typed{{}, fs::current_path(), options.command};
  Process process = Process::start(
      {argv, {{kTypedVariable, json_text(nlohmann::json(typed))}, {kCalledAs, program_invocation_name}}, {}});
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
  return argument.ends_with(".tar.zst") || argument.find('/') != std::string::npos ||
         fs::exists(fs::path(argument) / kManifestName);
}

int repro_bundle(const fs::path& bundle, const RunOptions& options, int most, const StopFd& stop) {
  std::error_code error;
  if (!fs::exists(bundle, error)) fail(ErrorKind::input, "{}: no such bundle", bundle.native());
  std::unique_ptr<TemporaryDir> extracted;
  fs::path root = fs::absolute(bundle).lexically_normal();
  if (!fs::is_directory(root)) {
    extracted = std::make_unique<TemporaryDir>(cache_dir() / "bundles");
    root = extract_tar(bundle, extracted->path());
  }
  const nlohmann::json manifest = check_bundle(root);
  const BundledCase wanted = wanted_of(manifest, bundle);
  require_pieces(manifest, wanted, bundle);
  // The case is part of the program, and another program may have a different version of it, or none.
  const std::string why = lacks_program(manifest);
  if (why.empty() && !fs::equivalent("/proc/self/exe", root / kProgram, error))
    return run_by_its_own(root, options, most, stop);
  if (find_case(wanted.name) == nullptr)
    fail(ErrorKind::input, "{}: this program has no case {}, and the bundle not its own program{}",
         bundle.native(), wanted.name, why.empty() ? "" : ": " + why);
  if (!why.empty())
    fmt::print(stderr, "o2lab: the bundle lacks its own program ({}): the case runs as this one has it\n",
               why);
  for (const auto& piece : manifest.at("pieces"))
    if (const std::string name = piece.at("name"); name.starts_with("cases/") && piece.contains("missing"))
      fmt::print(stderr, "o2lab: the bundle lacks {}, which its script uses: {}\n", one_line(name),
                 one_line(piece.value("missing", "")));
  // Topologies and builds are then looked up in the bundle.
  ::setenv("O2LAB_ROOT", root.c_str(), 1);
  require_host(options.results);
  const RunOptions of_bundle = options_for(options, wanted, root);
  BundleStrategy strategy(wanted, of_bundle, most);
  return run_trials(strategy, of_bundle, {}, stop);
}

}  // namespace o2lab
