// SPDX-License-Identifier: GPL-2.0-or-later
// Translates between source lines and code addresses with the debug information of kernel modules.
#include <dwarf.h>
#include <elfutils/libdwfl.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <span>
#include <utility>

#include "base/error.h"
#include "commands/try/line_probes.h"

namespace o2lab {

namespace {

int skip_separate_debuginfo(Dwfl_Module*, void**, const char*, Dwarf_Addr, const char*, const char*,
                            GElf_Word, char**) {
  return -1;
}

const Dwfl_Callbacks kDwflCallbacks = {dwfl_build_id_find_elf, skip_separate_debuginfo,
                                       dwfl_offline_section_address, nullptr};

std::vector<Dwarf_Die> take_scopes(Dwarf_Die* scopes, int count) {
  const std::unique_ptr<Dwarf_Die, decltype(&std::free)> owner(scopes, &std::free);
  return {std::from_range, std::span(scopes, static_cast<size_t>(std::max(count, 0)))};
}

/// Returns the innermost scope first. dwarf_getscopes() alone continues at the definition of an inlined
/// function instead of its caller.
std::vector<Dwarf_Die> scopes_at(Dwarf_Die* unit, Dwarf_Addr address) {
  Dwarf_Die* scopes = nullptr;
  int count = dwarf_getscopes(unit, address, &scopes);
  std::vector<Dwarf_Die> lexical = take_scopes(std::exchange(scopes, nullptr), count);
  if (lexical.empty()) return {};
  count = dwarf_getscopes_die(lexical.data(), &scopes);
  return take_scopes(scopes, count);
}

/// Returns 0 if the attribute is missing.
Dwarf_Word number_in(Dwarf_Die& entry, unsigned name) {
  Dwarf_Attribute attribute;
  Dwarf_Word out = 0;
  dwarf_formudata(dwarf_attr(&entry, name, &attribute), &out);
  return out;
}

class ModuleLineTable {
 public:
  explicit ModuleLineTable(const fs::path& path)
      : dwfl_(dwfl_begin(&kDwflCallbacks), &dwfl_end), name_(path.stem()) {
    std::replace(name_.begin(), name_.end(), '-', '_');
    module_ = dwfl_report_offline(dwfl_.get(), "", path.c_str(), -1);
    if (module_ == nullptr || dwfl_report_end(dwfl_.get(), nullptr, nullptr) != 0)
      fail(ErrorKind::environment, "{}: {}", path.native(), dwfl_errmsg(-1));
    for (int i = 0, count = dwfl_module_getsymtab(module_); i < count; ++i) {
      GElf_Sym symbol;
      GElf_Addr address = 0;
      const char* name = dwfl_module_getsym_info(module_, i, &symbol, &address, nullptr, nullptr, nullptr);
      if (name == nullptr || GELF_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_size == 0) continue;
      functions_[address] = {name, symbol.st_size};
      ++functions_per_name_[name];
    }
  }

  void add_places(const std::set<FileLine>& lines, LineAddresses& out) const {
    std::set<std::string> files;
    for (const FileLine& line : lines) files.insert(line.first);
    Dwarf_Addr bias = 0;
    for (Dwarf_Die* unit = nullptr; (unit = dwfl_module_nextcu(module_, unit, &bias)) != nullptr;) {
      size_t count = 0;
      if (dwfl_getsrclines(unit, &count) != 0) continue;
      std::map<const char*, std::string> paths;
      for (size_t i = 0; i < count; ++i) {
        Dwfl_Line* row = dwfl_onesrcline(unit, i);
        Dwarf_Addr address = 0;
        int number = 0;
        const char* source = dwfl_lineinfo(row, &address, &number, nullptr, nullptr, nullptr);
        if (source == nullptr || !begins_statement(row)) continue;
        const auto [path, is_new] = paths.try_emplace(source);
        if (is_new) path->second = matching_file(files, dwfl_line_comp_dir(row), source);
        const FileLine line{path->second, number};
        if (lines.contains(line)) out[line].insert(place_at(address));
      }
    }
  }

  void add_source_lines(const std::set<std::string>& addresses,
                        std::map<std::string, std::vector<FileLine>>& out) const {
    for (const auto& [begin, function] : functions_) {
      if (functions_per_name_.at(function.name) > 1) continue;
      const std::string prefix = fmt::format("{}:{}+", name_, function.name);
      for (auto at = addresses.lower_bound(prefix); at != addresses.end() && at->starts_with(prefix); ++at)
        if (auto lines = lines_at(begin + std::stoull(at->substr(prefix.size()))); !lines.empty())
          out[*at] = std::move(lines);
    }
  }

 private:
  struct Function {
    std::string name;
    uint64_t size = 0;
  };

  static bool begins_statement(Dwfl_Line* row) {
    Dwarf_Addr bias = 0;
    Dwarf_Line* line = dwfl_dwarf_line(row, &bias);
    bool begins = false, ends_code = false;
    dwarf_linebeginstatement(line, &begins);
    dwarf_lineendsequence(line, &ends_code);
    return begins && !ends_code;
  }

  /// Returns the entry of `files` that is a suffix of the path of `source`, or an empty string. A suffix
  /// match is needed because kbuild versions record source paths relative to different directories.
  static std::string matching_file(const std::set<std::string>& files, const char* compile_dir,
                                   const char* source) {
    const std::string path =
        "/" + (fs::path(compile_dir == nullptr ? "" : compile_dir) / source).lexically_normal().native();
    const auto found = std::find_if(files.begin(), files.end(),
                                    [&](const std::string& file) { return path.ends_with("/" + file); });
    return found == files.end() ? "" : *found;
  }

  /// Returns true if the address is in an .init section. The kernel frees these sections once the module has
  /// loaded or failed to load, so a kprobe there can crash the node.
  bool is_init_code(Dwarf_Addr address) const {
    const int section = dwfl_module_relocate_address(module_, &address);
    if (section < 0) return false;
    const char* name = dwfl_module_relocation_info(module_, static_cast<unsigned>(section), nullptr);
    return name != nullptr && std::string_view(name).starts_with(".init");
  }

  std::string place_at(Dwarf_Addr address) const {
    if (is_init_code(address)) return {};
    auto at = functions_.upper_bound(address);
    if (at == functions_.begin()) return {};
    const auto& [begin, function] = *--at;
    if (address - begin >= function.size || functions_per_name_.at(function.name) > 1) return {};
    return fmt::format("{}:{}+{}", name_, function.name, address - begin);
  }

  std::vector<FileLine> lines_at(Dwarf_Addr address) const {
    int number = 0;
    const char* source =
        dwfl_lineinfo(dwfl_module_getsrc(module_, address), nullptr, &number, nullptr, nullptr, nullptr);
    Dwarf_Addr bias = 0;
    Dwarf_Die* unit = dwfl_module_addrdie(module_, address, &bias);
    Dwarf_Files* files = nullptr;
    if (source == nullptr || unit == nullptr || dwarf_getsrcfiles(unit, &files, nullptr) != 0) return {};
    std::vector<FileLine> out{{fs::path(source).filename(), number}};
    for (Dwarf_Die& scope : scopes_at(unit, address - bias))
      if (dwarf_tag(&scope) == DW_TAG_inlined_subroutine)
        if (const char* file = dwarf_filesrc(files, number_in(scope, DW_AT_call_file), nullptr, nullptr))
          out.emplace_back(fs::path(file).filename(), number_in(scope, DW_AT_call_line));
    return out;
  }

  std::unique_ptr<Dwfl, decltype(&dwfl_end)> dwfl_;
  std::string name_;
  Dwfl_Module* module_ = nullptr;
  std::map<Dwarf_Addr, Function> functions_;
  std::map<std::string, int> functions_per_name_;
};

}  // namespace

LineAddresses find_line_addresses(const fs::path& modules, const std::set<FileLine>& lines) {
  LineAddresses out;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(modules))
    if (entry.path().extension() == ".ko") ModuleLineTable(entry.path()).add_places(lines, out);
  return out;
}

std::map<std::string, std::vector<FileLine>> find_source_lines(const fs::path& modules,
                                                               const std::set<std::string>& addresses) {
  std::map<std::string, std::vector<FileLine>> out;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(modules))
    if (entry.path().extension() == ".ko") ModuleLineTable(entry.path()).add_source_lines(addresses, out);
  return out;
}

}  // namespace o2lab
