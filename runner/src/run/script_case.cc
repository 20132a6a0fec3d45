// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/script_case.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <sstream>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/trimmed.h"
#include "base/user_text.h"
#include "base/valid_text.h"
#include "caseapi/case_stacks.h"
#include "run/lab_control.h"
#include "run/lab_record.h"
#include "run/script_failure.h"

namespace o2lab {

namespace {

constexpr int kDefaultTimeout = 900;  ///< seconds that a script may take
constexpr const char* kCopy = "steps.sh";
constexpr const char* kTrace = "steps.trace";
constexpr const char* kFailed = "steps.failed";
constexpr const char* kLog = "steps.log";

std::string lower(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

/// One "# Key: value" line of the header.
struct Entry {
  std::string key, value;
  std::string place;  ///< file:line

  int number(int least, int most) const {
    int out = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), out);
    if (error != std::errc() || end != value.data() + value.size() || out < least || out > most)
      fail(ErrorKind::input, "{}: {}: \"{}\": use a number from {} to {}", place, key, value, least, most);
    return out;
  }

  /// Parses "node1=stock node3=@none".
  std::map<int, std::string> kernels() const {
    std::map<int, std::string> out;
    std::istringstream words(value);
    for (std::string word; words >> word;) {
      const size_t sign = word.find('=');
      const std::string_view node = std::string_view(word).substr(0, sign);
      int number = 0;
      if (node.starts_with("node")) std::from_chars(node.data() + 4, node.data() + node.size(), number);
      if (fmt::format("node{}", number) != node || number < 1 || number > 16 || sign >= word.size() - 1)
        fail(ErrorKind::input, "{}: {}: \"{}\": write node2=KERNEL, with blanks between several", place, key,
             word);
      out[number] = word.substr(sign + 1);
    }
    return out;
  }
};

/// Settings by their key in lower case. timeout_of() reads the timeout.
const std::map<std::string, void (*)(CaseSpec&, const Entry&)>& keys() {
  static const std::map<std::string, void (*)(CaseSpec&, const Entry&)> all{
      {"guards", [](CaseSpec& spec, const Entry& e) { spec.guards = e.value; }},
      {"nodes", [](CaseSpec& spec, const Entry& e) { spec.nodes = e.number(1, 16); }},
      {"volumes", [](CaseSpec& spec, const Entry& e) { spec.volumes = e.number(0, 4); }},
      {"format",
       [](CaseSpec& spec, const Entry& e) {
         if (const std::string wrong = format_error(e.value); !wrong.empty())
           fail(ErrorKind::input, "{}: Format: \"{}\": {}", e.place, e.value, wrong);
         spec.format = e.value;
       }},
      {"topology", [](CaseSpec& spec, const Entry& e) { spec.topology = e.value; }},
      {"kernel", [](CaseSpec& spec, const Entry& e) { spec.flavour = e.value; }},
      {"kernels", [](CaseSpec& spec, const Entry& e) { spec.kernels = e.kernels(); }},
      {"ready",
       [](CaseSpec& spec, const Entry& e) {
         const std::optional<Ready> ready = ready_named(lower(e.value));
         if (!ready)
           fail(ErrorKind::input,
                "{}: Ready: \"{}\": use booted, o2cb, heartbeat, mounted, pacemaker or managed", e.place,
                e.value);
         spec.ready = *ready;
       }},
      {"mode",
       [](CaseSpec& spec, const Entry& e) {
         if (lower(e.value) != "disk" && lower(e.value) != "user")
           fail(ErrorKind::input, "{}: Mode: \"{}\": use disk or user", e.place, e.value);
         spec.heartbeat_mode = lower(e.value) == "user" ? HeartbeatMode::user : HeartbeatMode::disk;
         if (spec.heartbeat_mode == HeartbeatMode::user) spec.from_part = "10";
       }},
      {"stack",
       [](CaseSpec& spec, const Entry& e) {
         spec.any_stack = lower(e.value) == "any";
         if (spec.any_stack) return;
         spec.stack = lower(e.value);
         if (const std::string wrong = stack_error(spec.stack, "ocfs2"); !wrong.empty())
           fail(ErrorKind::input, "{}: Stack: {}, or any", e.place, wrong);
       }},
      {"fs",
       [](CaseSpec& spec, const Entry& e) {
         OnFileSystem(lower(e.value))(spec);
         if (const std::string wrong = stack_error("dlm", spec.file_system); !wrong.empty())
           fail(ErrorKind::input, "{}: Fs: {}", e.place, wrong);
       }},
      {"selection",
       [](CaseSpec& spec, const Entry& e) {
         if (lower(e.value) != "lab-test" && lower(e.value) != "nightly")
           fail(ErrorKind::input, "{}: Selection: \"{}\": use lab-test or nightly", e.place, e.value);
         spec.selection = lower(e.value) == "nightly" ? Selection::nightly : Selection::ci;
       }},
      {"timeout", [](CaseSpec&, const Entry& e) { e.number(1, 86400); }},
  };
  return all;
}

/// Returns the settings from the comments at the beginning of a script.
std::vector<Entry> header_of(const fs::path& script, std::string_view text) {
  std::vector<Entry> out;
  int number = 0;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string line = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    ++number;
    if (line.empty()) continue;
    if (line.front() != '#') break;
    const size_t colon = line.find(':');
    if (colon == std::string::npos) continue;
    const std::string key = trimmed(std::string_view(line).substr(1, colon - 1));
    if (keys().count(lower(key)) > 0)
      out.push_back({key, trimmed(std::string_view(line).substr(colon + 1)),
                     fmt::format("{}:{}", script.native(), number)});
    // "Node: 3" would count as a plain comment, and the script would run on the default number of nodes.
    else if (keys().count(lower(key) + "s") > 0)
      fail(ErrorKind::input, "{}:{}: {}: write {}s", script.native(), number, key, key);
  }
  return out;
}

Duration timeout_of(const fs::path& script) {
  for (const Entry& one : header_of(script, read_text(script)))
    if (lower(one.key) == "timeout") return std::chrono::seconds(one.number(1, 86400));
  return std::chrono::seconds(kDefaultTimeout);
}

/// Adds the commands of the script to the timeline, from the trace that bash writes.
class Trace {
 public:
  Trace(fs::path file, Lab& lab) : file_(std::move(file)), lab_(lab) {}

  void follow() {
    const std::string all = read_file_or_empty(file_);
    for (size_t end = all.find('\n', read_); end != std::string::npos; end = all.find('\n', read_)) {
      const std::string line = all.substr(read_, end - read_);
      read_ = end + 1;
      // "+ steps.sh:12: node1 sync"; lines with more + signs or another file belong to helper functions.
      const std::string mark = fmt::format("+ {}:", kCopy);
      if (!line.starts_with(mark)) continue;
      last_ = "line " + one_line(line.substr(mark.size()));
      lab_.step(last_);
    }
  }
  const std::string& last() const { return last_; }

 private:
  const fs::path file_;
  Lab& lab_;
  size_t read_ = 0;
  std::string last_;
};

std::string lab_id() {
  for (const LabRecord& lab : running_labs())
    if (lab.pid == ::getpid()) return lab.id;
  fail(ErrorKind::infra, "this lab is not published");
}

/// Nodes that died since this position of the timeline.
std::set<int> dead_nodes(Lab& lab, size_t since) {
  std::set<int> out;
  for (const Event& death : lab.events().since(since, [](const Event& e) { return e.is("judge", "death"); }))
    out.insert(death.node);
  return out;
}

void run_script(Lab& lab) {
  const fs::path script = lab.spec().file;
  const fs::path dir = lab.cluster().plan().log_dir;
  write_file(dir / kCopy, read_text(script));
  for (const char* left : {kTrace, kFailed, kLog}) fs::remove(dir / left);
  const LabControl control(lab.cluster().plan().runtime_dir, lab);
  const Duration limit = timeout_of(script);
  const size_t begin = lab.events().position();
  Process process = Process::start({.argv = {"bash", (dir / kCopy).native()},
                                    .env = {{"BASH_ENV", (repository_root() / "lab/steps.bash").native()},
                                            {"O2LAB", fs::read_symlink("/proc/self/exe").native()},
                                            {"O2LAB_ROOT", repository_root().native()},
                                            {"O2LAB_LAB", lab_id()},
                                            {"O2LAB_NODES", std::to_string(lab.cluster().size())},
                                            {"O2LAB_TRACE", (dir / kTrace).native()},
                                            {"O2LAB_FAILED", (dir / kFailed).native()}},
                                    .out = dir / kLog});
  Trace trace(dir / kTrace, lab);
  std::optional<ExitStatus> status;
  try {
    lab.wait_until(script.filename().native() + " to end", limit, [&] {
      status = process.poll();
      trace.follow();
      return Seen{status.has_value(), trace.last()};
    });
  } catch (const Error&) {
    process.stop_group(5s);
    throw;
  }
  // Before what still runs in the background is stopped, and prints about that.
  const std::optional<ScriptFailure> failure =
      script_failure(read_file_or_empty(dir / kFailed), process.pid(), status->ok(), dead_nodes(lab, begin));
  if (!status->ok() || failure)
    lab.record().fail(FailureClass::expectation, finding_of(script, dir / kLog, failure, *status));
  process.stop_group(5s);
}

}  // namespace

std::string camel_case(std::string_view text) {
  std::string out;
  bool begins = true;
  for (const char c : text) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isalnum(letter) == 0 || letter >= 0x80) {
      begins = true;
      continue;
    }
    out += begins ? static_cast<char>(std::toupper(letter)) : c;
    begins = false;
  }
  return out;
}

void require_new_name(const char* command, const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  });
  if (!plain || name.empty() || name.front() < 'a' || name.size() > 48)
    fail(ErrorKind::input, "{} {}: a name is up to 48 small letters, digits and dashes, a letter first",
         command, name);
}

CaseSpec script_spec(const fs::path& script, std::string_view text) {
  CaseSpec spec;
  spec.file = script.native();
  spec.line = 1;
  spec.real_time = true;  // the script uses the host's clock
  spec.guards = "the steps of " + script.filename().native() + " succeed";
  for (const Entry& one : header_of(script, text)) keys().at(lower(one.key))(spec, one);
  if (!spec.stack.empty() || spec.file_system != "ocfs2") {
    try {
      put_on_stack(spec, stack_in(spec), std::string(spec.file_system));
    } catch (const Error& error) {
      fail(ErrorKind::input, "{}: {}", script.native(), error.what());
    }
  }
  if (!has_pacemaker(spec.ready)) return spec;
  spec.heartbeat_mode = HeartbeatMode::user;
  if (spec.topology.empty()) spec.topology = spec.nodes > 3 ? "stack-five-node" : "stack-three-node";
  if (find_topology(spec.topology).image != "stack")
    fail(ErrorKind::input, "{}: Ready: {}: topology {} has no Pacemaker in its image: use stack-three-node",
         script.native(), name_of(spec.ready), spec.topology);
  return spec;
}

std::string register_script(const fs::path& script, const std::string& suite, std::string name) {
  std::error_code error;
  if (!fs::is_regular_file(script, error)) fail(ErrorKind::input, "{}: no such script", script.native());
  const std::string text = read_text(script);
  if (text.find_first_not_of(" \t\r\n") == std::string::npos)
    fail(ErrorKind::input, "{}: it is empty", script.native());
  // With CR alone as line end, bash would take all of it for one comment, and the case would pass.
  if (text.find_first_of(std::string_view("\r\0", 2)) != std::string::npos)
    fail(ErrorKind::input, "{}: it has a CR within a line, or a NUL: save it as UTF-8 with LF",
         script.native());
  if (const int line = ignored_result(text); line > 0)
    fail(ErrorKind::input, "{}:{}: bash ignores the result of `! COMMAND`: write `refuse COMMAND`",
         script.native(), line);
  CaseSpec spec = script_spec(fs::absolute(script), text);
  spec.suite = suite;
  if (suite == "Bug") spec.selection = Selection::nightly;
  spec.name = name.empty() ? camel_case(script.stem().native()) : std::move(name);
  if (spec.name.empty()) spec.name = "Steps";
  const std::string wanted = spec.name;
  for (int again = 2; const RegisteredCase* known = find_case(spec.suite + "." + spec.name); ++again) {
    if (known->spec.file == spec.file) return known->full_name();
    spec.name = fmt::format("{}{}", wanted, again);
  }
  std::string full_name = spec.suite + "." + spec.name;
  register_case(std::move(spec), run_script, {});
  return full_name;
}

void register_scripts_of(const fs::path& repository) {
  std::vector<std::pair<fs::path, std::string>> found;  // the file, and the suite
  std::error_code none;
  for (const fs::path& cases : case_folders(repository)) {
    for (const fs::directory_entry& entry : fs::directory_iterator(cases, none))
      if (entry.path().extension() == ".sh") found.emplace_back(entry.path(), "Script");
    for (const fs::directory_entry& entry : fs::directory_iterator(cases / "bugs", none))
      if (fs::exists(entry.path() / kCopy, none)) found.emplace_back(entry.path() / kCopy, "Bug");
  }
  std::sort(found.begin(), found.end());
  for (const auto& [file, suite] : found) {
    try {
      register_script(file, suite,
                      suite == "Bug" ? camel_case(file.parent_path().filename().native()) : std::string());
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: left out: {}\n", error.what());
    }
  }
}

}  // namespace o2lab
