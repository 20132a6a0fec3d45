// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/module_code.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "base/process/process.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

struct Instruction {
  int64_t address = 0;
  std::string mnemonic = {}, operands = {};
  std::string relocation = {};  ///< as in printk-0x4 or .text+0x10; empty if there is none
};

struct CodeSymbol {
  std::string name;
  int64_t address = 0;
  std::vector<Instruction> instructions = {};
};

using SymbolsByAddress = std::map<int64_t, CodeSymbol>;
using SymbolsBySection = std::map<std::string, SymbolsByAddress>;

int64_t leading_hex_number(const std::string& text) {
  return std::strtoll(text.c_str(), nullptr, 16);
}

/// Parses a line such as "  1f:<TAB>call   24 <f+0x24><TAB>20: R_X86_64_PLT32<TAB>printk-0x4".
Instruction parse_instruction(const std::vector<std::string>& columns) {
  const std::vector<std::string> words = split_words(columns[1].substr(0, columns[1].find('#')));
  Instruction out{.address = leading_hex_number(columns[0]),
                  .relocation = columns.size() > 3 ? columns[3] : ""};
  for (const std::string& word : words)
    if (out.operands.empty() && word.find_first_of("%$(<") == std::string::npos &&
        !contains(out.mnemonic, "j") && !out.mnemonic.ends_with("call"))
      out.mnemonic += word;
    else
      out.operands += word;
  return out;
}

bool is_padding(const Instruction& one) {
  return contains(one.mnemonic, "nop") || one.mnemonic == "int3" ||
         (one.mnemonic == "xchg" && one.operands == "%ax,%ax");
}

SymbolsBySection parse_disassembly(const std::string& text) {
  constexpr std::string_view kSectionHeading = "Disassembly of section ";
  SymbolsBySection out;
  std::string section;
  CodeSymbol* symbol = nullptr;
  for (const std::string& line : split_lines(text)) {
    if (line.starts_with(kSectionHeading)) {
      section = trimmed(line.substr(kSectionHeading.size()), ":");
      symbol = nullptr;
    } else if (!contains(section, ".text") || section.starts_with(".init") || section.starts_with(".exit")) {
      continue;
    } else if (line.ends_with(">:")) {
      symbol = &out[section][leading_hex_number(line)];
      symbol->address = leading_hex_number(line);
      symbol->name = trimmed(line.substr(line.find('<')), "<>:");
    } else if (const std::vector<std::string> columns = split_at(line, '\t');
               symbol != nullptr && columns.size() > 1 && columns[0].ends_with(':')) {
      if (Instruction one = parse_instruction(columns); !is_padding(one))
        symbol->instructions.push_back(std::move(one));
    }
  }
  return out;
}

const CodeSymbol* symbol_at(const SymbolsBySection& all, const std::string& section, int64_t address) {
  const auto symbols = all.find(section);
  if (symbols == all.end()) return nullptr;
  const auto next = symbols->second.upper_bound(address);
  return next == symbols->second.begin() ? nullptr : &std::prev(next)->second;
}

/// Returns the function or variable that a relocation names; empty if it has only an address in a section.
std::string relocated_name(const SymbolsBySection& all, const std::string& relocation, bool is_branch) {
  constexpr int64_t kBranchOperandBytes = 4;
  const size_t sign = std::min(relocation.find_first_of("+-"), relocation.size());
  const std::string name = relocation.substr(0, sign);
  const CodeSymbol* symbol = symbol_at(
      all, name, leading_hex_number(relocation.substr(sign)) + (is_branch ? kBranchOperandBytes : 0));
  return symbol != nullptr ? symbol->name : name;
}

/// A line that a patch adds or removes changes the value of __LINE__ in all messages below it.
bool may_pass_line_number(const Instruction& one) {
  constexpr int64_t kMinLine = 16, kMaxLine = 20000;
  if (!one.operands.starts_with('$') ||
      !(one.mnemonic.starts_with("mov") || one.mnemonic.starts_with("push")))
    return false;
  const int64_t value = leading_hex_number(one.operands.substr(1));
  return value >= kMinLine && value <= kMaxLine;
}

void add_operands(const Instruction& one, FunctionCode& out) {
  std::string operands = one.operands;
  if (may_pass_line_number(one)) {
    const size_t end = operands.find(',');
    out.possible_line_numbers += operands.substr(0, end);
    operands.erase(0, end);
  }
  if (const size_t end = operands.find('('); end != std::string::npos) {
    const size_t begin = operands.find_last_of(",*:", end) + 1;
    out.offsets += operands.substr(begin, end - begin) + ",";
    operands.erase(begin, end - begin);
  }
  out.logic += operands;
}

void add_symbol(const SymbolsBySection& all, const std::string& module, const std::string& section,
                const CodeSymbol& symbol, FunctionCode& out) {
  std::map<std::string, int> call_counts;
  for (const Instruction& one : symbol.instructions) {
    out.logic += "\n" + one.mnemonic + " ";
    const bool is_branch = one.operands.ends_with('>');
    if (!is_branch) {
      add_operands(one, out);
      out.logic += without_compiler_suffix(relocated_name(all, one.relocation, false));
      continue;
    }
    const int64_t address = leading_hex_number(one.operands);
    const CodeSymbol* target = symbol_at(all, section, address);
    if (one.relocation.empty() && target == &symbol) {
      const auto& list = symbol.instructions;
      out.logic +=
          std::to_string(std::ranges::lower_bound(list, address, {}, &Instruction::address) - list.begin());
      continue;
    }
    const std::string callee = one.relocation.empty() && target != nullptr
                                   ? target->name
                                   : relocated_name(all, one.relocation, true);
    out.logic += without_compiler_suffix(callee);
    out.callees.insert(without_compiler_suffix(callee));
    if (one.mnemonic.ends_with("call"))
      out.calls.push_back({symbol.name, callee, ++call_counts[callee],
                           fmt::format("{}:{}+{}", module, symbol.name, one.address - symbol.address)});
  }
}

}  // namespace

std::string without_compiler_suffix(const std::string& symbol) {
  return symbol.substr(0, symbol.find('.'));
}

ModuleCode read_module_code(const fs::path& module) {
  const ProgramResult result = run_program(
      {"env", "LC_ALL=C", "objdump", "--disassemble", "--reloc", "--wide", "--no-show-raw-insn", module},
      Deadline::in_host_time(10min));
  if (!result.status.ok())
    fail(ErrorKind::environment, "{}: cannot disassemble it: {}: install binutils", module.native(),
         last_line(result.out));
  const SymbolsBySection all = parse_disassembly(result.out);
  ModuleCode out;
  for (const auto& [section, symbols] : all)
    for (const auto& [address, symbol] : symbols)
      if (const std::string name = without_compiler_suffix(symbol.name);
          !name.empty() && !symbol.instructions.empty())
        add_symbol(all, module.stem(), section, symbol, out[name]);
  return out;
}

}  // namespace o2lab
