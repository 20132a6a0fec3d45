// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/stack_lines.h"

#include <elfutils/libdwfl.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

int refuse_debuginfo_lookup(Dwfl_Module*, void**, const char*, Dwarf_Addr, const char*, const char*,
                            GElf_Word, char**) {
  return -1;
}

/// Uses only the debug information of the build and never looks for it elsewhere.
const Dwfl_Callbacks kLocalDebuginfoCallbacks = {dwfl_build_id_find_elf, refuse_debuginfo_lookup,
                                                 dwfl_offline_section_address, nullptr};

std::string as_module_name(std::string name) {
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

fs::path find_module(const fs::path& dir, const std::string& module) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(dir, error))
    if (entry.path().extension() == ".ko" && as_module_name(entry.path().stem()) == module)
      return entry.path();
  return {};
}

}  // namespace

/// An open ELF file with debug information.
class StackTraceSymbolizer::DebugInfoFile {
 public:
  explicit DebugInfoFile(const fs::path& path) : dwfl_(dwfl_begin(&kLocalDebuginfoCallbacks), &dwfl_end) {
    module_ = dwfl_report_offline(dwfl_.get(), "", path.c_str(), -1);
    if (module_ == nullptr || dwfl_report_end(dwfl_.get(), nullptr, nullptr) != 0)
      fail(ErrorKind::infra, "{}: {}", path.native(), dwfl_errmsg(-1));
    const int symbols = dwfl_module_getsymtab(module_);
    for (int i = 0; i < symbols; ++i) {
      GElf_Sym symbol;
      GElf_Addr address = 0;
      const char* name = dwfl_module_getsym_info(module_, i, &symbol, &address, nullptr, nullptr, nullptr);
      if (name != nullptr && GELF_ST_TYPE(symbol.st_info) == STT_FUNC)
        functions_.emplace(name, Function{address, symbol.st_size});
    }
  }

  std::optional<std::string> line_of(const std::string& name, uint64_t offset, uint64_t size) const {
    const auto [begin, end] = functions_.equal_range(name);
    const Function* best = nullptr;
    // The size that the kernel prints includes the padding up to the next function.
    for (auto it = begin; it != end; ++it)
      if (it->second.size <= size && (best == nullptr || it->second.size > best->size)) best = &it->second;
    if (best == nullptr) return std::nullopt;
    Dwfl_Line* line = dwfl_module_getsrc(module_, best->address + offset);
    int number = 0;
    const char* source =
        line == nullptr ? nullptr : dwfl_lineinfo(line, nullptr, &number, nullptr, nullptr, nullptr);
    if (source == nullptr || number == 0) return std::nullopt;
    return fmt::format("{}:{}", shorten(source), number);
  }

 private:
  struct Function {
    GElf_Addr address;
    uint64_t size;
  };
  /// Removes the build directory prefixes from paths such as "../src/fs/ocfs2/super.c" and
  /// "./include/linux/fs.h".
  static std::string shorten(std::string source) {
    for (const std::string_view prefix : {"../src/", "./"})
      if (const size_t at = source.rfind(prefix); at != std::string::npos)
        source.erase(0, at + prefix.size());
    return source;
  }

  std::unique_ptr<Dwfl, decltype(&dwfl_end)> dwfl_;
  Dwfl_Module* module_ = nullptr;
  std::multimap<std::string, Function> functions_;
};

StackTraceSymbolizer::StackTraceSymbolizer(fs::path kernel_dir) : kernel_dir_(std::move(kernel_dir)) {}

StackTraceSymbolizer::~StackTraceSymbolizer() = default;

StackTraceSymbolizer::DebugInfoFile* StackTraceSymbolizer::debug_file_for_module(const std::string& module) {
  const auto known = files_.find(module);
  if (known != files_.end()) return known->second.get();
  std::unique_ptr<DebugInfoFile>& file = files_[module];
  const fs::path path =
      module.empty() ? kernel_dir_ / "vmlinux.debug" : find_module(kernel_dir_ / "modules", module);
  if (path.empty() || !fs::exists(path)) return nullptr;
  try {
    file = std::make_unique<DebugInfoFile>(path);
  } catch (const Error&) {
    // A file that cannot be read is treated as missing, because a stack trace is still useful without line
    // numbers.
  }
  return file.get();
}

std::optional<std::string> StackTraceSymbolizer::source_location_of(const std::string& function,
                                                                    uint64_t offset, uint64_t size,
                                                                    const std::string& module) {
  const DebugInfoFile* file = debug_file_for_module(module);
  return file == nullptr ? std::nullopt : file->line_of(function, offset, size);
}

std::string StackTraceSymbolizer::add_source_locations(const std::string& text) {
  static const Pattern place(
      R"(([A-Za-z_][A-Za-z0-9_.]*)\+0x([0-9a-f]{1,16})/0x([0-9a-f]{1,16})(?: \[([A-Za-z0-9_]+)\])?)");
  std::string out;
  for (const std::string& line : split_lines(text)) {
    std::string rest = line;
    if (!contains(rest, "+0x")) {
      out += line + "\n";
      continue;
    }
    const bool is_exact = contains(rest, "RIP: ");
    while (const auto match = place.find_first(rest)) {
      const std::vector<std::string>& found = match->groups;
      const uint64_t offset = std::stoull(found[2], nullptr, 16);
      const uint64_t call = is_exact || offset == 0 ? offset : offset - 1;
      const auto where = source_location_of(found[1], call, std::stoull(found[3], nullptr, 16), found[4]);
      out += match->before + found[0] + (where ? " (" + *where + ")" : "");
      rest = match->after;
    }
    out += rest + "\n";
  }
  return out;
}

}  // namespace o2lab
