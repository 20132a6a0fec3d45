// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/gdb_script.h"

#include <algorithm>

#include "base/error.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"

namespace o2lab {

namespace {

constexpr const char* kCoreSymbolFile = "vmlinux.debug";

struct ModuleSymbolFile {
  fs::path file;
  std::string build_id;
};

/// Returns the modules of the build that have debug information, by the name that the kernel gives them.
std::map<std::string, ModuleSymbolFile> module_symbol_files(const KernelBuild& kernel) {
  std::map<std::string, ModuleSymbolFile> out;
  for (const BuildModule& module : build_record_of(kernel).modules) {
    const fs::path file = kernel.dir / "modules" / module.name;
    std::string name = file.stem();
    std::ranges::replace(name, '-', '_');
    if (fs::is_regular_file(file)) out[name] = {file, module.build_id};
  }
  return out;
}

/// The kernel frees the sections .init.* after loading, and another module may be at their addresses by now.
/// gdb does not load the symbol tables as sections.
bool is_debuggable_section(const std::string& name) {
  return !name.starts_with(".init.") && name != ".symtab" && name != ".strtab";
}

std::string quoted_for_gdb(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

}  // namespace

std::string kernel_layout_command(const KernelBuild& kernel) {
  std::vector<std::string> names;
  for (const auto& [name, module] : module_symbol_files(kernel)) names.push_back(name);
  // A build ID note has a header of 16 bytes. _stext is among the first symbols.
  return fmt::format(R"sh(grep -m1 ' _stext$' /proc/kallsyms
cd /sys/module
for m in {}; do
  [ -d $m/sections ] || continue
  echo "$m/build-id:$(od -An -v -j16 -tx1 $m/notes/.note.gnu.build-id | tr -d ' \n')"
  grep -H . $m/sections/.[a-z]* $m/sections/_*
done 2>/dev/null
true)sh",
                     shell_line(names));
}

KernelLayout parse_kernel_layout(const std::string& output) {
  KernelLayout out;
  for (const std::string& line : split_lines(output)) {
    if (line.ends_with(" _stext")) out.stext = "0x" + split_words(line).front();
    const size_t colon = line.rfind(':');
    if (colon == std::string::npos) continue;
    const std::vector<std::string> path = split_at(line.substr(0, colon), '/');
    const std::string value = line.substr(colon + 1);
    if (path.size() == 2 && path[1] == "build-id") out.modules[path[0]].build_id = value;
    if (path.size() == 3 && path[1] == "sections") out.modules[path[0]].sections[path[2]] = value;
  }
  return out;
}

bool has_symbol_files(const KernelBuild& kernel) {
  return fs::exists(kernel.dir / kCoreSymbolFile) || !module_symbol_files(kernel).empty();
}

GdbSymbols gdb_symbols(const KernelBuild& kernel, const KernelLayout& layout) {
  GdbSymbols out;
  if (const fs::path core = kernel.dir / kCoreSymbolFile; fs::exists(core)) {
    const std::string file = quoted_for_gdb(core);
    out.commands += fmt::format("file {}\n", file);
    // A custom configuration may have KASLR.
    if (!layout.stext.empty())
      out.commands +=
          fmt::format("set $kaslr = {} - (unsigned long) &_stext\nif $kaslr\nsymbol-file {} -o $kaslr\nend\n",
                      layout.stext, file);
    out.names.emplace_back("vmlinux");
  } else {
    out.commands += fmt::format("exec-file {}\n", quoted_for_gdb(kernel.dir / "vmlinux"));
  }
  for (const auto& [name, symbols] : module_symbol_files(kernel)) {
    const auto found = layout.modules.find(name);
    if (found == layout.modules.end()) continue;
    const KernelLayout::Module& loaded = found->second;
    if (!loaded.build_id.empty() && !symbols.build_id.empty() && loaded.build_id != symbols.build_id) {
      out.warnings.push_back(fmt::format("the loaded module {} is not {}, so gdb has no symbols for it", name,
                                         symbols.file.native()));
      continue;
    }
    // The command prints a line for each section, so its output is discarded.
    out.commands += "pipe -d DISCARD add-symbol-file " + quoted_for_gdb(symbols.file);
    for (const auto& [section, address] : loaded.sections)
      if (is_debuggable_section(section)) out.commands += fmt::format(" -s {} {}", section, address);
    out.commands += " DISCARD cat >/dev/null\n";
    out.names.push_back(name);
  }
  return out;
}

std::string gdb_script(const GdbSymbols& symbols, const std::string& source_commands,
                       const fs::path& socket) {
  // The lab's timeouts do not run while gdb waits, and pausing the other nodes takes long on a busy host.
  return fmt::format(
      "set confirm off\nset filename-display basename\nset remotetimeout 60\n{}{}target remote {}\n",
      source_commands, symbols.commands, socket.native());
}

}  // namespace o2lab
