// SPDX-License-Identifier: GPL-2.0-or-later
#include "reproducer/reproducer_program.h"

#include <elf.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "reproducer/reproducer_file.h"

namespace o2lab {

namespace {

/// Is linked into every program, whose output would otherwise stay in its buffer when it hangs or crashes.
constexpr const char* kUnbufferedOutputSource = R"(#include <stdio.h>
__attribute__((constructor(101))) static void unbuffer(void) { setvbuf(stdout, NULL, _IONBF, 0); }
)";

ProgramResult run_c_compiler(std::vector<std::string> arguments) {
  if (find_program("cc").empty())
    fail(ErrorKind::environment, "cc: not found: a C reproducer needs the packages gcc and libc6-dev");
  arguments.insert(arguments.begin(), {"env", "LC_ALL=C", "cc"});
  return run_program(arguments, Deadline::in_host_time(5min));
}

/// Returns the numbers of all lines "#define __NR_name NUMBER", by name.
std::map<std::string, int> system_call_numbers_in(std::string_view text) {
  std::map<std::string, int> out;
  for (const std::string& line : split_lines(text)) {
    if (!line.starts_with("#define __NR_")) continue;
    const std::vector<std::string> words = split_words(line);
    if (const std::optional<int> number = words.size() > 2 ? parse_number<int>(words[2]) : std::nullopt)
      out[words[1]] = *number;
  }
  return out;
}

/// syzkaller's programs for arm64 or i386 compile on x86-64, but they were written for another ABI. They
/// differ from x86-64 programs in the system call numbers that they define.
void reject_program_for_other_architecture(const fs::path& file, const std::string& text) {
  if (!is_generated_by_syzkaller(file, text)) return;
  const std::map<std::string, int> native = system_call_numbers_in(
      run_c_compiler({"-dM", "-E", "-include", "sys/syscall.h", "-xc", "/dev/null"}).out);
  for (const auto& [name, number] : system_call_numbers_in(text))
    if (const auto known = native.find(name); known != native.end() && known->second != number)
      fail(
          ErrorKind::input,
          "{}: the program is for another architecture: {} is {}, but {} on x86-64: use the reproducer of an x86-64 crash",
          file.native(), name, number, known->second);
}

/// Returns the line of the compiler or the linker that names the cause.
std::string cause_of_compile_failure(const std::string& output) {
  for (const std::string& line : split_lines(output)) {
    for (const char* text : {"undefined reference to ", "cannot find "})
      if (const size_t at = line.find(text); at != std::string::npos) return line.substr(at);
    if (contains(line, "error: ") || contains(line, "Error: ")) return line;
  }
  return first_line(output);
}

fs::path compile_c_reproducer(const fs::path& file, const std::string& text) {
  const fs::path dir = fs::absolute(file).parent_path();
  std::string inputs = kUnbufferedOutputSource + text;
  for (const ScriptFile& header : headers_of_reproducer(file, text))
    inputs += '\0' + read_file_or_empty(dir / header.name);
  fs::path program = cache_dir() / "reproducers" / sha256_of(inputs).substr(0, 16);
  if (fs::exists(program)) return program;
  reject_program_for_other_architecture(file, text);
  const TemporaryDir scratch(program.parent_path() / "work");
  // The compiler reads a copy, because the original may be UTF-16.
  const fs::path source = scratch.path() / "source.c", output = scratch.path() / "program";
  write_file(source,
             fmt::format("#line 1 {}\n{}\n", json_text(nlohmann::json(file.filename().native())), text));
  const fs::path unbuffer = scratch.path() / "unbuffer.c";
  write_file(unbuffer, kUnbufferedOutputSource);
  // Reproducers from reports are often old or careless C, which GCC rejects by default.
  const ProgramResult compiled =
      run_c_compiler({"-std=gnu17", "-fpermissive", "-O2", "-w", "-static", "-s", "-pthread", "-iquote", dir,
                      "-o", output, source, unbuffer, "-lm"});
  if (!compiled.status.ok()) {
    const fs::path log = program.native() + ".log";
    write_file(log, compiled.out);
    fail(ErrorKind::input, "{}: does not compile: {} (full compiler output: {})", file.native(),
         to_truncated_line(cause_of_compile_failure(compiled.out)), log.native());
  }
  fs::rename(output, program);
  return program;
}

fs::path find_syzkaller_tool(const fs::path& file, const char* name) {
  std::error_code ignored;
  fs::path tool = fs::absolute(file).parent_path() / name;
  if (!fs::is_regular_file(tool, ignored)) tool = find_program(name);
  if (tool.empty())
    fail(
        ErrorKind::input,
        "{}: {} is neither in the same folder nor in PATH: copy it from bin/linux_amd64 of your syzkaller build",
        file.native(), name);
  Elf64_Ehdr header{};
  std::ifstream(tool, std::ios::binary).read(reinterpret_cast<char*>(&header), sizeof header);
  if (std::string_view(reinterpret_cast<const char*>(header.e_ident), SELFMAG) != ELFMAG ||
      header.e_machine != EM_X86_64)
    fail(ErrorKind::input,
         "{}: not a program for x86-64: copy it from bin/linux_amd64 of your syzkaller build", tool.native());
  return tool;
}

/// Returns the flags of syz-execprog for the options that syzbot writes into a program as `#{"procs":2,…}`.
std::vector<std::string> syz_execprog_flags(const fs::path& file, const std::string& text, bool is_emulated) {
  nlohmann::json options = nlohmann::json::object();
  try {
    for (const std::string& line : split_lines(text))
      if (line.starts_with("#{\"")) options = parse_json(line.substr(1));
    // syzbot omits the options that are false.
    const bool has_options = !options.empty();
    const std::string sandbox = options.value("sandbox", "");
    std::vector<std::string> flags{fmt::format("-repeat={}", options.value("repeat", !has_options) ? 0 : 1),
                                   fmt::format("-threaded={}", options.value("threaded", !has_options)),
                                   fmt::format("-procs={}", options.value("procs", 1)),
                                   "-sandbox=" + (sandbox.empty() ? "none" : sandbox)};
    // Some versions of syz-execprog lack the other flags, so they are passed only if they have an effect.
    if (options.value("collide", false)) flags.emplace_back("-collide=true");
    if (const int argument = options.value("sandbox_arg", 0); argument != 0)
      flags.push_back(fmt::format("-sandbox_arg={}", argument));
    if (options.value("fault", false))
      for (const char* name : {"fault_call", "fault_nth"})
        flags.push_back(fmt::format("-{}={}", name, options.value(name, 0)));
    // Without the slowdown, a call gets 50 ms, in which an emulated node cannot mount an image.
    if (const int slowdown = std::max(options.value("slowdown", 1), is_emulated ? 10 : 1); slowdown > 1)
      flags.push_back(fmt::format("-slowdown={}", slowdown));
    return flags;
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::input, "{}: the line of options, #{{…}}, is damaged: {}", file.native(),
         to_truncated_line(error.what()));
  }
}

}  // namespace

ReproducerProgram prepare_reproducer_program(const fs::path& file, const std::vector<std::string>& arguments,
                                             bool is_emulated) {
  const std::string text = read_reproducer(file);
  const auto on_node = [](const char* name) { return fmt::format("{}/{}", kReproducerNodeDir, name); };
  ReproducerProgram out;
  const auto append = [&](const std::vector<std::string>& words) {
    out.command.insert(out.command.end(), words.begin(), words.end());
  };
  if (!is_syz_program(file)) {
    out.files["repro"] = compile_c_reproducer(file, text);
    append({on_node("repro")});
    append(arguments);
    return out;
  }
  for (const char* tool : {"syz-execprog", "syz-executor"}) out.files[tool] = find_syzkaller_tool(file, tool);
  append({on_node("syz-execprog"), "-executor=" + on_node("syz-executor")});
  append(syz_execprog_flags(file, text, is_emulated));
  append(arguments);
  append({on_node("repro.syz")});
  return out;
}

}  // namespace o2lab
