// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/module_swap.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/error.h"
#include "base/text/parse_json.h"

namespace o2lab {

namespace {

/// The modules that a cluster needs, in the order in which modprobe unloads them.
constexpr std::array kRequiredModules{"ocfs2_stack_o2cb", "ocfs2", "ocfs2_dlm", "ocfs2_nodemanager",
                                      "ocfs2_stackglue"};

/// Converts a path such as fs/ocfs2/cluster/ocfs2_nodemanager.ko to the module name ocfs2_nodemanager.
std::string module_name(const std::string& path) {
  std::string name = fs::path(path).stem().native();
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

ModulePrefix module_prefix_from_json(const nlohmann::json& in) {
  ModulePrefix out;
  in.at("number").get_to(out.number);
  in.at("part").get_to(out.part);
  in.at("title").get_to(out.title);
  in.at("patches").get_to(out.patches);
  in.at("hash").get_to(out.hash);
  in.at("tree").get_to(out.tree);
  out.dir = in.at("dir").get<std::string>();
  for (const nlohmann::json& module : in.at("modules")) {
    const auto path = module.at("name").get<std::string>();
    if (path.rfind("fs/ocfs2/", 0) == 0)
      out.build_ids[module_name(path)] = module.at("build_id").get<std::string>();
  }
  return out;
}

}  // namespace

std::vector<ModulePrefix> load_module_prefixes(const fs::path& kernel_dir, const std::string& remedy) {
  const fs::path file = kernel_dir / "prefixes.json";
  std::vector<ModulePrefix> out;
  try {
    const nlohmann::json json = parse_json(read_file(file));
    for (const nlohmann::json& prefix : json.at("prefixes")) {
      out.push_back(module_prefix_from_json(prefix));
      out.back().flavour = json.at("flavour").get<std::string>();
    }
  } catch (const std::exception& error) {
    fail(ErrorKind::environment, "{}: {}: {}", file.native(), error.what(), remedy);
  }
  for (const ModulePrefix& prefix : out)
    for (const char* name : kRequiredModules)
      if (const auto id = prefix.build_ids.find(name); id == prefix.build_ids.end() || id->second.empty())
        fail(ErrorKind::environment, "{}: prefix {} has no build id of {}: {}", file.native(), prefix.number,
             name, remedy);
  return out;
}

namespace module_swap_script {

namespace {

constexpr const char* kUnloadModulesScript =
    "set -e\n"
    "for m in ocfs2_dlmfs ocfs2_stack_user ocfs2_stack_o2cb ocfs2 ocfs2_dlm ocfs2_nodemanager ocfs2_stackglue; do\n"
    "  [ ! -d /sys/module/$m ] || modprobe -r $m\n"
    "done\n"
    "for m in /sys/module/ocfs2*; do\n"
    "  [ ! -d $m ] || { echo \"${m##*/}: still loaded, use count $(cat $m/refcnt)\" >&2; exit 1; }\n"
    "done\n";

}  // namespace

std::string unload_modules() {
  return kUnloadModulesScript;
}

std::string swap_to_prefix(const ModulePrefix& prefix) {
  std::string script = kUnloadModulesScript;
  // The node's read-only modules disk holds a module tree for every prefix of the patch series, so a swap
  // only mounts a tree and copies no data.
  script +=
      "image=/run/o2lab-modules\n"
      "[ -d $image ] || { mkdir $image && mount -t erofs -o ro /dev/vdb $image; }\n";
  script += fmt::format("tree=$image/{}\n", prefix.tree);
  script +=
      "[ -d $tree ] || { echo \"$tree: the modules disk has no such tree\" >&2; exit 1; }\n"
      "umount /lib/modules\n"
      "mount --bind $tree /lib/modules\n"
      "modprobe -a";
  for (auto name = kRequiredModules.rbegin(); name != kRequiredModules.rend(); ++name)
    script += fmt::format(" {}", *name);
  // Skip the first 16 bytes of the ELF note: three 32-bit words and "GNU\0" precede the build ID (elf(5)).
  script +=
      "\n"
      "for m in /sys/module/ocfs2*; do\n"
      "  echo \"${m##*/} $(od -An -v -tx1 -j16 $m/notes/.note.gnu.build-id | tr -d ' \\n')\"\n"
      "done\n";
  return script;
}

}  // namespace module_swap_script

std::string loaded_modules_error(const std::string& printed, const ModulePrefix& prefix) {
  std::istringstream in(printed);
  std::map<std::string, std::string> running;
  for (std::string line; std::getline(in, line);)
    if (const size_t blank = line.find(' '); blank != std::string::npos)
      running[line.substr(0, blank)] = line.substr(blank + 1);
  for (const char* name : kRequiredModules)
    if (running.count(name) == 0) return fmt::format("{} is not loaded", name);
  for (const auto& [name, id] : running) {
    const auto built = prefix.build_ids.find(name);
    if (built == prefix.build_ids.end())
      return fmt::format("{} is loaded but is not part of the build", name);
    if (id != built->second)
      return fmt::format("the loaded module {} has build id {}, expected {}", name, id.empty() ? "none" : id,
                         built->second);
  }
  return {};
}

void swap_modules(Node& node, const ModulePrefix& prefix, EventLog& events) {
  const TimePoint started = Clock::now();
  const CommandResult result = node.run(module_swap_script::swap_to_prefix(prefix), 60s);
  const std::string error =
      result.ok() ? loaded_modules_error(result.out, prefix) : result.status_text() + ": " + result.err;
  if (!error.empty())
    fail(ErrorKind::infra,
         "{}: cannot load the modules built from prefix {} of the patch series (up to part {}): {}",
         node.name(), prefix.number, prefix.part, error);
  events.add(node.number(), event_type::kModuleSwap,
             {{"prefix", prefix.number},
              {"part", prefix.part},
              {"build_id", prefix.build_ids.at("ocfs2_nodemanager")},
              {"seconds", to_seconds(Clock::now() - started)}});
}

}  // namespace o2lab
