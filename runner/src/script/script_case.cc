// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_case.h"

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "bash/script_files.h"
#include "caseapi/case_stacks.h"
#include "caseapi/case_storage.h"
#include "caseapi/setting_values.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "reproducer/reproducer_file.h"
#include "script/reproducer_case.h"
#include "script/script_body.h"
#include "script/script_header.h"
#include "script/script_run.h"
#include "stack/file_systems.h"
#include "stack/stack.h"
#include "stack/volume_fit.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

/// Takes from the topology that a script names what the script's other settings leave open.
void inherit_from_own_topology(CaseSpec& spec) {
  if (spec.topology.empty()) return;
  Topology own;
  try {
    own = find_topology(spec.topology);
  } catch (const Error&) {
    return;  // reported when the script is selected; a bundle brings its own topology
  }
  const auto inherit = [&](const char* name, const std::string& text) {
    if (last_value_of(spec.settings, name) == nullptr && text != find_setting(name)->default_text)
      apply_setting({name, text, own.file.native()}, spec);
  };
  if (!is_reproducer(spec.file)) inherit("Nodes", std::to_string(std::min(own.nodes, spec.nodes)));
  inherit("Volumes", std::to_string(own.volumes));
  inherit("Stack", own.stack);
  inherit("Fs", own.file_system);
}

/// Takes from an image, or from pasted mkfs and mount lines, what the script's other settings leave open.
void inherit_from_described_volume(CaseSpec& spec) {
  const auto inherit = [&](const char* name, const std::string& text) {
    if (last_value_of(spec.settings, name) == nullptr) apply_setting({name, text, spec.file}, spec);
  };
  for (const VolumeIdentity& volume : described_volumes(spec.requirements, spec.format, spec.ready)) {
    if (volume.file_system == "gfs2") inherit("Fs", "gfs2");
    if (volume.stack == "pcmk") inherit("Stack", "dlm");
    if (const uint64_t slots = volume.max_mounts();
        !is_reproducer(spec.file) && slots > 0 && slots < static_cast<uint64_t>(spec.nodes))
      inherit("Nodes", std::to_string(slots));
  }
}

/// Returns the stack of a script. A script that names only a file system gets the first stack that can mount
/// it.
std::string stack_of_script(const CaseSpec& spec) {
  if (spec.stack.empty() && spec.file_system != kDefaultFileSystem &&
      spec.heartbeat_mode != HeartbeatMode::user)
    for (const StackRow& row : stacks())
      if (stack_error(row.name, spec.file_system).empty() &&
          has_pacemaker(row.mounted) == has_pacemaker(spec.ready))
        return row.name;
  return effective_stack(spec);
}

void check_script_syntax(const fs::path& file, std::string_view text) {
  const ScriptSyntax syntax = parse_script(text);
  if (syntax.too_deep_line > 0)
    fail(ErrorKind::input, "{}:{}: {}", file.native(), syntax.too_deep_line,
         nesting_error("commands or quotes"));
  if (const int line = syntax.first_ineffective_negation_line; line > 0)
    fail(ErrorKind::input, "{}:{}: bash ignores the result of `! COMMAND`: write `refuse COMMAND`",
         file.native(), line);
}

std::vector<RegisteredCase>& invalid_script_list() {
  static std::vector<RegisteredCase> all;
  return all;
}

/// Returns the script or the reproducer that is the case of a bug, or an empty path. Next to a script or a
/// C++ case, repro.c is only a helper program.
fs::path case_file_of_bug(const fs::path& dir) {
  std::error_code ignored;
  for (const char* name : {kScriptName, "case.cc", "repro.c", "repro.syz"})
    if (fs::exists(dir / name, ignored)) return is_case_file(name) ? dir / name : fs::path();
  return {};
}

}  // namespace

std::string camel_case(std::string_view text) {
  std::string out;
  bool starts_word = true;
  for (const char c : text) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isalnum(letter) == 0 || letter >= 0x80) {
      starts_word = true;
      continue;
    }
    out += starts_word ? static_cast<char>(std::toupper(letter)) : c;
    starts_word = false;
  }
  return out;
}

void require_valid_name(const char* command, const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  });
  if (!plain || name.empty() || name.front() < 'a' || name.size() > 48)
    fail(ErrorKind::input,
         "{} {}: a name must start with a letter and have at most 48 lower-case letters, digits and dashes",
         command, name);
}

CaseSpec script_spec(const fs::path& script, std::string_view text) {
  CaseSpec spec;
  spec.file = script.native();
  spec.line = 1;
  spec.real_time = true;  // unless the script has the setting Clock
  spec.guards = "the steps of " + script.filename().native() + " succeed";
  for (const SettingValue& value : read_header(script, parse_script(text)).settings)
    apply_setting(value, spec);
  inherit_from_own_topology(spec);
  inherit_from_described_volume(spec);
  apply_storage_defaults(spec);
  if (!spec.stack.empty() || spec.file_system != kDefaultFileSystem) {
    try {
      set_case_stack(spec, stack_of_script(spec), std::string(spec.file_system));
    } catch (const Error& error) {
      fail(ErrorKind::input, "{}: {}", script.native(), error.what());
    }
  }
  if (!spec.storage.empty())
    if (const std::string error = case_storage_error(spec, spec.storage, spec.format); !error.empty())
      fail(ErrorKind::input, "{}: Storage: {}", script.native(), error);
  if (has_pacemaker(spec.ready)) apply_stack_defaults(spec);
  if (const SettingValue* mode = last_value_of(spec.settings, "Mode");
      mode != nullptr && lower_case(mode->text) != name_of(spec.heartbeat_mode))
    reject_setting(
        *mode, fmt::format("the stack {} does not have this mode: remove the line, or choose another stack",
                           effective_stack(spec)));
  if (has_pacemaker(spec.ready) && topology_with_stack_of(spec, spec.topology).image != "stack")
    fail(ErrorKind::input, "{}: Ready: {}: topology {} has no Pacemaker in its image: use stack-three-node",
         script.native(), name_of(spec.ready), spec.topology);
  return spec;
}

CaseSpec load_script(const fs::path& script) {
  std::error_code error;
  if (!fs::is_regular_file(script, error)) fail(ErrorKind::input, "{}: no such script", script.native());
  const std::string text = read_user_text_file(script);
  if (text.find_first_not_of(" \t\r\n") == std::string::npos)
    fail(ErrorKind::input, "{}: the script is empty", script.native());
  // If lines end in CR alone, bash reads the whole file as one comment, and the case would pass.
  if (text.find_first_of(std::string_view("\r\0", 2)) != std::string::npos)
    fail(ErrorKind::input,
         "{}: the script contains a NUL or a CR within a line: save it as UTF-8 with LF line endings",
         script.native());
  check_script_syntax(script, text);
  for (const ScriptFile& file : files_used_by_script(script, text))
    if (const fs::path path = script.parent_path() / file.name; file.sourced)
      check_script_syntax(path, read_user_text_file(path));
  return script_spec(fs::absolute(script), text);
}

std::string register_script(const fs::path& script, const std::string& suite, std::string name) {
  const bool is_program = is_reproducer(script);
  CaseSpec spec = is_program ? load_reproducer(script) : load_script(script);
  spec.suite = !suite.empty() ? suite : is_program ? kReproducerSuite : "Script";
  if (spec.reproduces_bug() || is_program) spec.selection = Selection::nightly;
  spec.name = name.empty() ? camel_case(script.stem().native()) : std::move(name);
  if (spec.name.empty()) spec.name = "Steps";
  const std::string wanted = spec.name;
  for (int suffix = 2; const RegisteredCase* known = find_case(spec.suite + "." + spec.name); ++suffix) {
    if (known->spec.file == spec.file) return known->full_name();
    spec.name = fmt::format("{}{}", wanted, suffix);
  }
  std::string full_name = spec.suite + "." + spec.name;
  register_case(std::move(spec), is_program ? run_reproducer : run_script, {});
  return full_name;
}

void register_scripts_of(const fs::path& repository) {
  std::vector<std::pair<fs::path, std::string>> found;  // pairs of file and suite
  std::error_code ignored;
  for (const fs::path& cases : case_folders(repository)) {
    for (const fs::directory_entry& entry : fs::directory_iterator(cases, ignored))
      if (entry.path().extension() == ".sh") found.emplace_back(entry.path(), "Script");
    for (const fs::directory_entry& entry : fs::directory_iterator(cases / kReproducerFolder, ignored))
      if (is_reproducer(entry.path())) found.emplace_back(entry.path(), kReproducerSuite);
    for (const fs::directory_entry& entry : fs::directory_iterator(cases / "bugs", ignored))
      if (const fs::path file = case_file_of_bug(entry.path()); !file.empty())
        found.emplace_back(file, kBugSuite);
  }
  std::sort(found.begin(), found.end());
  for (const auto& [file, suite] : found) {
    const std::string name =
        camel_case((suite == kBugSuite ? file.parent_path().filename() : file.stem()).native());
    try {
      register_script(file, suite, name);
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: left out: {}\n", error.what());
      CaseSpec& invalid = invalid_script_list().emplace_back().spec;
      invalid.suite = suite;
      invalid.name = name;
      invalid.file = file;
      if (suite != "Script") invalid.selection = Selection::nightly;
    }
  }
}

const std::vector<RegisteredCase>& invalid_scripts() {
  return invalid_script_list();
}

}  // namespace o2lab
