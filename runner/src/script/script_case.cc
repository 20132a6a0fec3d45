// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_case.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/strings.h"
#include "base/user_text.h"
#include "bash/script_files.h"
#include "caseapi/case_stacks.h"
#include "caseapi/case_storage.h"
#include "caseapi/series_parts.h"
#include "caseapi/topology_file.h"
#include "cluster/requirements_text.h"
#include "kernel/kernel_argument.h"
#include "reproducer/reproducer_file.h"
#include "script/reproducer_case.h"
#include "script/script_header.h"
#include "script/script_run.h"
#include "stack/file_systems.h"
#include "storage/storage.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

constexpr int kDefaultScriptTimeoutSeconds = 900;  ///< the default time limit of a script, in seconds
/// The maximum number of script commands that are added to the timeline, which is kept in memory. Failure
/// messages still name later commands.
constexpr int kMaxTimelineSteps = 10000;

/// One "# Key: value" line of a script's header, with methods that parse the value.
struct HeaderSetting : ScriptSetting {
  int number(int min, int max) const {
    int out = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), out);
    if (error != std::errc() || end != value.data() + value.size() || out < min || out > max)
      fail(ErrorKind::input, "{}: {}: \"{}\": use a number from {} to {}", file_and_line, key, value, min,
           max);
    return out;
  }

  /// Returns the name of a kernel. A relative path starts at the directory of the script.
  std::string kernel(const std::string& text) const {
    try {
      return resolve_kernel_argument(text, fs::path(file_and_line).parent_path()).name();
    } catch (const Error& error) {
      fail(error.kind(), "{}: {}: {}", file_and_line, key, error.what());
    }
  }

  /// Returns the value without a remark, as in "6.1.0-18-amd64 (Debian 12)". A path may have parentheses.
  std::string without_remark() const {
    return trimmed(
        value.substr(0, std::min(value.find(" #"), value.ends_with(')') ? value.find(" (") : value.size())));
  }

  /// Parses a value such as "node1=stock node3=@none" and returns the kernel names by node number.
  std::map<int, std::string> kernels() const {
    std::map<int, std::string> out;
    for (const std::string& word : split_words(value)) {
      const size_t sign = word.find('=');
      const std::string_view node = std::string_view(word).substr(0, sign);
      int number = 0;
      if (node.starts_with("node")) std::from_chars(node.data() + 4, node.data() + node.size(), number);
      if (fmt::format("node{}", number) != node || number < 1 || number > 16 || sign >= word.size() - 1)
        fail(ErrorKind::input, "{}: {}: \"{}\": write node2=KERNEL, and separate several entries with spaces",
             file_and_line, key, word);
      out[number] = kernel(word.substr(sign + 1));
    }
    return out;
  }
};

/// Returns the parser of each setting, by its key in lower case. The timeout is only validated here;
/// script_timeout() reads it.
const std::map<std::string, void (*)(CaseSpec&, const HeaderSetting&)>& setting_parsers() {
  static const std::map<std::string, void (*)(CaseSpec&, const HeaderSetting&)> all{
      {"guards", [](CaseSpec& spec, const HeaderSetting& e) { spec.guards = e.value; }},
      {"nodes", [](CaseSpec& spec, const HeaderSetting& e) { spec.nodes = e.number(1, 16); }},
      {"volumes", [](CaseSpec& spec, const HeaderSetting& e) { spec.volumes = e.number(0, 4); }},
      {"format",
       [](CaseSpec& spec, const HeaderSetting& e) {
         if (const std::string message = format_error(e.value); !message.empty())
           fail(ErrorKind::input, "{}: Format: \"{}\": {}", e.file_and_line, e.value, message);
         spec.format = e.value;
       }},
      {"topology", [](CaseSpec& spec, const HeaderSetting& e) { spec.topology = e.value; }},
      {"kernel", [](CaseSpec& spec, const HeaderSetting& e) { spec.flavour = e.kernel(e.without_remark()); }},
      {"kernels", [](CaseSpec& spec, const HeaderSetting& e) { spec.kernels = e.kernels(); }},
      {"ready",
       [](CaseSpec& spec, const HeaderSetting& e) {
         const std::optional<Ready> ready = ready_named(lower_case(e.value));
         if (!ready)
           fail(ErrorKind::input,
                "{}: Ready: \"{}\": use booted, o2cb, heartbeat, mounted, pacemaker or managed",
                e.file_and_line, e.value);
         spec.ready = *ready;
       }},
      {"mode",
       [](CaseSpec& spec, const HeaderSetting& e) {
         if (lower_case(e.value) != "disk" && lower_case(e.value) != "user")
           fail(ErrorKind::input, "{}: Mode: \"{}\": use disk or user", e.file_and_line, e.value);
         spec.heartbeat_mode = lower_case(e.value) == "user" ? HeartbeatMode::user : HeartbeatMode::disk;
         if (spec.heartbeat_mode == HeartbeatMode::user) spec.from_part = series_part::kFirstUserModePart;
       }},
      {"stack",
       [](CaseSpec& spec, const HeaderSetting& e) {
         spec.any_stack = lower_case(e.value) == "any";
         if (spec.any_stack) return;
         spec.stack = lower_case(e.value);
         if (const std::string message = stack_error(spec.stack, kDefaultFileSystem); !message.empty())
           fail(ErrorKind::input, "{}: Stack: {}, or any", e.file_and_line, message);
       }},
      {"fs",
       [](CaseSpec& spec, const HeaderSetting& e) {
         OnFileSystem(lower_case(e.value))(spec);
         if (const std::string message = file_system_name_error(spec.file_system); !message.empty())
           fail(ErrorKind::input, "{}: Fs: {}", e.file_and_line, message);
       }},
      {"storage",
       [](CaseSpec& spec, const HeaderSetting& e) {
         spec.storage = lower_case(e.value);
         if (const std::string message = storage_name_error(spec.storage); !message.empty())
           fail(ErrorKind::input, "{}: Storage: {}", e.file_and_line, message);
       }},
      {"selection",
       [](CaseSpec& spec, const HeaderSetting& e) {
         if (lower_case(e.value) != "lab-test" && lower_case(e.value) != "nightly")
           fail(ErrorKind::input, "{}: Selection: \"{}\": use lab-test or nightly", e.file_and_line, e.value);
         spec.selection = lower_case(e.value) == "nightly" ? Selection::nightly : Selection::ci;
       }},
      {"timeout", [](CaseSpec&, const HeaderSetting& e) { e.number(1, 86400); }},
  };
  return all;
}

Duration script_timeout(const ScriptHeader& header) {
  for (const ScriptSetting& one : header.settings)
    if (one.key == "Timeout") return std::chrono::seconds(HeaderSetting{one}.number(1, 86400));
  return std::chrono::seconds(kDefaultScriptTimeoutSeconds);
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

void reject_negated_commands(const fs::path& file, std::string_view text) {
  if (const int line = parse_script(text).first_ineffective_negation_line; line > 0)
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

/// Returns the nodes that died after this position in the timeline.
std::set<int> nodes_dead_since(Lab& lab, size_t since) {
  std::set<int> out;
  for (const Event& death :
       lab.events().since(since, [](const Event& e) { return e.is(event_type::kNodeDied); }))
    out.insert(death.node);
  return out;
}

void run_script(Lab& lab) {
  const fs::path script = lab.spec().file;
  const ScriptHeader header = read_header(script, parse_script(read_user_text_file(script)));
  for (const Finding& warning : header.warnings) lab.record().warn(warning);
  const LabControl control(lab.cluster().plan().runtime_dir, lab);
  const size_t begin = lab.events().position();
  int steps = 0;
  ScriptRun run({.script = script,
                 .log_dir = lab.cluster().plan().log_dir,
                 .program = fs::read_symlink("/proc/self/exe"),
                 .lab_id = current_lab_id(),
                 .nodes = lab.cluster().size(),
                 .on_step = [&](const std::string& step) {
                   if (steps == kMaxTimelineSteps) return lab.record().set_step(step);
                   ++steps;
                   lab.step(step);
                 }});
  lab.wait_until(script.filename().native() + " to end", script_timeout(header), [&] {
    const bool ended = run.poll();
    return PredicateResult{ended, lab.record().step()};
  });
  if (const std::optional<Finding> failure = run.failure(nodes_dead_since(lab, begin)))
    lab.record().fail(FailureClass::expectation, *failure);
  for (const Finding& warning : run.warnings()) lab.record().warn(warning);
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
  spec.real_time = true;  // the script uses the host's clock
  spec.guards = "the steps of " + script.filename().native() + " succeed";
  for (const ScriptSetting& one : read_header(script, parse_script(text)).settings) {
    const RequirementKey* required = find_requirement_key(one.key);
    if (required == nullptr)
      setting_parsers().at(lower_case(one.key))(spec, HeaderSetting{one});
    else if (const std::string error = required->parse(one.value, spec.requirements); !error.empty())
      fail(ErrorKind::input, "{}: {}: {}", one.file_and_line, one.key, error);
  }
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
  if (!has_pacemaker(spec.ready)) return spec;
  apply_stack_defaults(spec);
  if (find_topology(spec.topology).image != "stack")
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
  reject_negated_commands(script, text);
  for (const ScriptFile& file : files_used_by_script(script, text))
    if (const fs::path path = script.parent_path() / file.name; file.sourced)
      reject_negated_commands(path, read_user_text_file(path));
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
