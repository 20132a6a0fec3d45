// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_library.h"

#include <dlfcn.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/files/temporary_dir.h"
#include "base/input_limits.h"
#include "base/parallel.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "caseapi/case_spec.h"

namespace o2lab {

namespace {

std::vector<fs::path>& loaded_library_list() {
  static std::vector<fs::path> loaded;
  return loaded;
}

std::vector<fs::path> files_with_extension(const fs::path& dir, const char* extension) {
  std::vector<fs::path> out;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
    if (entry.path().extension() == extension) out.push_back(entry.path());
  std::sort(out.begin(), out.end());
  return out;
}

std::vector<fs::path> case_source_files(const fs::path& cases) {
  std::vector<fs::path> out = files_with_extension(cases, ".cc");
  std::error_code ignored;
  for (const fs::directory_entry& bug : fs::directory_iterator(cases / "bugs", ignored))
    if (fs::exists(bug.path() / "case.cc", ignored)) out.push_back(bug.path() / "case.cc");
  std::sort(out.begin(), out.end());
  return out;
}

/// Identifies this build of the program. A case library works only with the build whose headers it was
/// compiled against.
std::string program_build_id() {
  struct stat info {};
  if (::stat("/proc/self/exe", &info) != 0) fail_errno("stat /proc/self/exe");
  return fmt::format("{} {} {}", info.st_size, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

/// Returns the compiler's first error line, which names the source file and line.
std::string first_compiler_error(const std::string& output) {
  for (const std::string& line : split_lines(output))
    if (contains(line, "error: ")) return line;
  return output.substr(0, output.find('\n'));
}

void compile_case_library(const fs::path& source, const fs::path& library, const fs::path& repository) {
  constexpr std::chrono::seconds kCompileTimeout = 10min;
  const TemporaryDir scratch(library.parent_path() / "work");
  const fs::path output = scratch.path() / "case.so";
  // The program exports the symbols of its built-in cases. With -Bsymbolic-functions, a user's copy of a
  // built-in case calls its own functions instead.
  std::vector<std::string> command{"g++", "-std=c++23",   "-fPIC", "-shared", "-Wl,-Bsymbolic-functions",
                                   "-o",  output.native()};
  for (const char* include : {"runner/src", "", "cases", "runner/compat", "runner/compat/cases/bugs"})
    command.push_back("-I" + (repository / include).native());
  command.push_back(source.native());
  const ProgramResult compiled = run_program(command, Deadline::in_host_time(kCompileTimeout));
  if (!compiled.status.ok()) {
    const fs::path log = library.native() + ".log";
    write_file(log, compiled.out);
    fail(ErrorKind::input, "{} (full compiler output: {})", first_compiler_error(compiled.out), log.native());
  }
  fs::rename(output, library);
}

void load_case_library(const fs::path& library, const std::string& source) {
  const size_t before = all_cases().size();
  if (::dlopen(library.c_str(), RTLD_NOW | RTLD_LOCAL) == nullptr)
    fail(ErrorKind::input, "{}: cannot be loaded: {}", source, ::dlerror());
  loaded_library_list().push_back(library);
  const auto& cases = all_cases();
  for (size_t i = before; i < cases.size(); ++i)
    if (const RegisteredCase* first = find_case(cases[i].full_name()); first != &cases[i])
      fail(ErrorKind::input, "{}:{}: the case {} is already defined in {}: rename one of them",
           cases[i].spec.file, cases[i].spec.line, cases[i].full_name(), first->spec.file);
}

}  // namespace

void compile_and_load_cases(const fs::path& cases, const fs::path& repository) {
  const std::vector<fs::path> sources = case_source_files(cases);
  if (sources.empty()) return;
  std::string shared_inputs = program_build_id();
  for (const fs::path& header : files_with_extension(cases, ".h"))
    shared_inputs += read_file_within_limit(header, size_limit::kSource);
  const fs::path cache = cache_dir() / "cases";
  std::vector<fs::path> built;
  for (const fs::path& source : sources)
    built.push_back(cache / (sha256_of(shared_inputs + source.native() +
                                       read_file_within_limit(source, size_limit::kSource))
                                 .substr(0, 16) +
                             ".so"));
  std::vector<size_t> missing;
  for (size_t i = 0; i < built.size(); ++i)
    if (!fs::exists(built[i])) missing.push_back(i);
  if (!missing.empty())
    fmt::print(stderr, "o2lab: compiling {}{}\n", sources[missing.front()].native(),
               missing.size() > 1 ? fmt::format(" and {} more", missing.size() - 1) : "");
  std::atomic<size_t> next = 0;
  run_in_parallel(std::min<size_t>(missing.size(), std::thread::hardware_concurrency()), [&](size_t) {
    for (size_t i = next++; i < missing.size(); i = next++)
      compile_case_library(sources[missing[i]], built[missing[i]], repository);
  });
  for (size_t i = 0; i < built.size(); ++i) load_case_library(built[i], sources[i].native());
}

void load_cases_beside_program() {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  for (const fs::path& library : files_with_extension(program.parent_path() / "cases", ".so"))
    load_case_library(library, library.native());
}

const std::vector<fs::path>& loaded_case_libraries() {
  return loaded_library_list();
}

}  // namespace o2lab
