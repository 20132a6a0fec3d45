// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/installed.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/shell_words.h"

namespace o2lab {

namespace {

/// Returns the data directory PREFIX/share/o2lab, or an empty path if this program is not an installed one.
fs::path installed_data_dir() {
  std::error_code error;
  const fs::path folder = fs::read_symlink("/proc/self/exe", error).parent_path();
  if (error || folder.filename() != "o2lab" || folder.parent_path().filename() != "lib") return {};
  fs::path files = folder.parent_path().parent_path() / "share/o2lab";
  return fs::is_directory(files / "kernel-config", error) ? files : fs::path();
}

/// Makes `link` point to `target`. Several processes may do so at once.
void ensure_link(const fs::path& link, const fs::path& target) {
  std::error_code error;
  if (fs::read_symlink(link, error) == target) return;
  const fs::path temporary = link.native() + "." + std::to_string(::getpid());
  fs::create_symlink(target, temporary, error);
  if (!error) fs::rename(temporary, link, error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be created: {}: set XDG_CACHE_HOME to a writable directory",
         link.native(), error.message());
}

fs::path create_installed_root() {
  fs::path root = cache_dir() / "installed";
  std::error_code error;
  fs::create_directories(root, error);
  for (const fs::directory_entry& entry : fs::directory_iterator(installed_data_dir()))
    ensure_link(root / entry.path().filename(), entry.path());
  return root;
}

}  // namespace

fs::path path_in_program_dir(const char* name) {
  return fs::read_symlink("/proc/self/exe").parent_path() / name;
}

bool is_installed() {
  static const bool installed = !installed_data_dir().empty();
  const char* other = std::getenv("O2LAB_ROOT");
  std::error_code ignored;
  return installed &&
         (other == nullptr || other[0] == '\0' ||
          fs::equivalent(fs::path(other) / "kernel-config", installed_data_dir() / "kernel-config", ignored));
}

fs::path installed_root() {
  static const fs::path root = create_installed_root();
  return root;
}

fs::path user_cases_dir() {
  std::error_code error;
  // In a source checkout (recognised by kernel-config/), cases/ holds the built-in cases, not cases of the
  // user.
  if (!is_installed() || fs::exists("kernel-config", error) || !fs::is_directory("cases", error)) return {};
  return fs::absolute("cases");
}

std::vector<fs::path> case_folders(const fs::path& repository) {
  std::vector<fs::path> out{repository / "cases"};
  if (const fs::path own = user_cases_dir(); !own.empty()) out.push_back(own);
  return out;
}

fs::path folder_for_new_cases(const fs::path& repository) {
  return is_installed() ? fs::absolute("cases") : repository / "cases";
}

std::string invoked_program_name() {
  const char* called_as = std::getenv(kInvokedNameEnvVar);
  return shell_line({called_as != nullptr && called_as[0] != '\0' ? called_as : program_invocation_name});
}

std::string kernel_name_for_users(std::string kernel) {
  // A comparison stores its kernels as "A against B".
  if (const size_t end = kernel.find(' '); end != std::string::npos)
    return kernel_name_for_users(kernel.substr(0, end)) + " " + kernel_name_for_users(kernel.substr(end + 1));
  const size_t end = kernel.find_first_of("@+");
  return kernel.substr(0, end) == "stock" ? kernel.replace(0, end, "patched") : kernel;
}

std::string kernel_build_command(const std::string& kernel) {
  return (is_installed() ? invoked_program_name() + " build " : "make kernel KERNEL=") +
         kernel_name_for_users(kernel);
}

std::string image_build_command(const std::string& image) {
  return (is_installed() ? invoked_program_name() + " build " : "make image IMAGE=") + image;
}

fs::path default_results_dir(const fs::path& repository) {
  if (!is_installed()) return repository / "results";
  std::error_code error;
  const bool here = !user_cases_dir().empty() || fs::is_directory("results", error);
  return here ? fs::absolute("results") : state_dir() / "results";
}

}  // namespace o2lab
