// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_library.h"

#include <dlfcn.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <sstream>
#include <thread>

#include "base/error.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/sha256.h"
#include "base/side_by_side.h"
#include "base/temporary_dir.h"
#include "caseapi/case_spec.h"

namespace o2lab {

namespace {

std::vector<fs::path>& libraries() {
  static std::vector<fs::path> loaded;
  return loaded;
}

std::vector<fs::path> files_in(const fs::path& dir, const char* extension) {
  std::vector<fs::path> out;
  std::error_code none;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, none))
    if (entry.path().extension() == extension) out.push_back(entry.path());
  std::sort(out.begin(), out.end());
  return out;
}

std::vector<fs::path> sources_of(const fs::path& cases) {
  std::vector<fs::path> out = files_in(cases, ".cc");
  std::error_code none;
  for (const fs::directory_entry& bug : fs::directory_iterator(cases / "bugs", none))
    if (fs::exists(bug.path() / "case.cc", none)) out.push_back(bug.path() / "case.cc");
  std::sort(out.begin(), out.end());
  return out;
}

/// Identifies the program: a library fits only the one whose headers it was compiled with.
std::string program_id() {
  struct stat about {};
  if (::stat("/proc/self/exe", &about) != 0) fail_errno("look at the program");
  return fmt::format("{} {} {}", about.st_size, about.st_mtim.tv_sec, about.st_mtim.tv_nsec);
}

/// Returns the first error of the compiler. It names file and line.
std::string first_error(const std::string& output) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);)
    if (line.find("error: ") != std::string::npos) return line;
  return output.substr(0, output.find('\n'));
}

void compile(const fs::path& source, const fs::path& library, const fs::path& repository) {
  constexpr std::chrono::seconds kLimit = 10min;
  const TemporaryDir scratch(library.parent_path() / "work");
  const fs::path made = scratch.path() / "case.so";
  // The program exports what its own cases are made of: a copy of one of them must call its own functions.
  std::vector<std::string> command{"g++", "-std=c++20", "-fPIC", "-shared", "-Wl,-Bsymbolic-functions",
                                   "-o",  made.native()};
  for (const char* include : {"runner/src", "", "cases", "runner/compat", "runner/compat/cases/bugs"})
    command.push_back("-I" + (repository / include).native());
  command.push_back(source.native());
  const RunOutput compiled = run_program(command, Deadline::of_host(kLimit));
  if (!compiled.status.ok()) {
    const fs::path log = library.native() + ".log";
    write_file(log, compiled.out);
    fail(ErrorKind::input, "{} (all of it: {})", first_error(compiled.out), log.native());
  }
  fs::rename(made, library);
}

void load(const fs::path& library, const std::string& source) {
  const size_t before = all_cases().size();
  if (::dlopen(library.c_str(), RTLD_NOW | RTLD_LOCAL) == nullptr)
    fail(ErrorKind::input, "{}: cannot be loaded: {}", source, ::dlerror());
  libraries().push_back(library);
  const auto& cases = all_cases();
  for (size_t i = before; i < cases.size(); ++i)
    if (const RegisteredCase* first = find_case(cases[i].full_name()); first != &cases[i])
      fail(ErrorKind::input, "{}:{}: {} is also a case of {}: give it another name", cases[i].spec.file,
           cases[i].spec.line, cases[i].full_name(), first->spec.file);
}

}  // namespace

void load_cases_of(const fs::path& cases, const fs::path& repository) {
  const std::vector<fs::path> sources = sources_of(cases);
  if (sources.empty()) return;
  std::string common = program_id();
  for (const fs::path& header : files_in(cases, ".h")) common += read_file(header);
  const fs::path cache = cache_dir() / "cases";
  std::vector<fs::path> built;
  for (const fs::path& source : sources)
    built.push_back(cache / (sha256_of(common + source.native() + read_file(source)).substr(0, 16) + ".so"));
  std::vector<size_t> missing;
  for (size_t i = 0; i < built.size(); ++i)
    if (!fs::exists(built[i])) missing.push_back(i);
  if (!missing.empty())
    fmt::print(stderr, "o2lab: compiling {}{}\n", sources[missing.front()].native(),
               missing.size() > 1 ? fmt::format(" and {} more", missing.size() - 1) : "");
  std::atomic<size_t> next = 0;
  side_by_side(std::min<size_t>(missing.size(), std::thread::hardware_concurrency()), [&](size_t) {
    for (size_t i = next++; i < missing.size(); i = next++)
      compile(sources[missing[i]], built[missing[i]], repository);
  });
  for (size_t i = 0; i < built.size(); ++i) load(built[i], sources[i].native());
}

void load_cases_beside_program() {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  for (const fs::path& library : files_in(program.parent_path() / "cases", ".so"))
    load(library, library.native());
}

const std::vector<fs::path>& loaded_case_libraries() {
  return libraries();
}

}  // namespace o2lab
