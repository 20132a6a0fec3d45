// SPDX-License-Identifier: GPL-2.0-or-later
// Selects the files of a bundle. The bundle has the layout of a checkout, so O2LAB_ROOT can point to it, plus
// case/ with the files of the failed case.
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/case_library.h"
#include "caseapi/case_spec.h"
#include "console/stack_lines.h"
#include "disk/nbdkit_disk_path.h"
#include "judge/locks/lock_state.h"
#include "kernel/build_record.h"
#include "kernel/kernel_ref.h"
#include "reproducer/reproducer_file.h"
#include "vm/clock_library.h"
#include "vm/memory_dump.h"
#include "worker/case_bundle.h"

namespace o2lab {

namespace {

/// Returns the content of a program, stripped if strip(1) is installed. For the running program `file` is
/// /proc/PID/exe, which works even if the program was replaced on disk.
std::string stripped_program_content(const fs::path& file, const fs::path& staging) {
  const fs::path to = staging / "stripped";
  const bool is_stripped =
      !find_program("strip").empty() &&
      run_program({"strip", "-o", to.native(), file.native()}, Deadline::in_host_time(60s)).status.ok();
  std::string out = read_file(is_stripped ? to : file);
  std::error_code ignored;
  fs::remove(to, ignored);
  return out;
}

/// Returns the path of the patch with this file name, as the series file lists it. An unlisted patch is
/// assumed to be next to the series file.
fs::path patch_path_in_series(const fs::path& series, const std::string& name) {
  for (const std::string& line : split_lines(normalize_user_text(read_file_or_empty(series))))
    if (const fs::path patch = line.substr(0, line.find_first_of(" \t#")); patch.filename() == name)
      return series.parent_path() / patch;
  return series.parent_path() / name;
}

class BundleContents {
 public:
  BundleContents(const BundleSource& source, const fs::path& staging,
                 const std::map<std::string, std::string>& missing)
      : source_(source), staging_(staging), missing_(missing) {}

  std::vector<BundleFile> all() {
    text(
        "repro.sh", [] { return repro_script(); }, 0755);
    add_program();
    add_script();
    add_workload_source();
    if (const std::string name = "lab/" + source_.topology.filename().native();
        source_.converted_topology.empty())
      file(name, source_.topology);
    else
      text(name, [toml = source_.converted_topology] { return toml; });
    std::set<const KernelBuild*> kernels{source_.kernel};
    for (const auto& [node, kernel] : source_.kernels) kernels.insert(kernel);
    for (const KernelBuild* one : kernels) kernel(*one);
    for (const KernelBuild* one : kernels) patches(*one);
    for (const KernelBuild* one : kernels) add_known_bugs(*one);
    for (const ImageBuild* image : source_.images)
      for (const char* name : {"image.json", "root.erofs"})
        file(fmt::format("build/image/{}/{}", image->flavour, name), image->dir / name);
    for (const auto& [copy, dir] : source_.layers)
      for (const fs::directory_entry& entry : fs::directory_iterator(dir))
        file((copy / entry.path().filename()).native(), entry.path());
    add_results();
    add_case_files();
    add_node_state();
    return std::move(out_);
  }

 private:
  void file(const std::string& name, const fs::path& from) { out_.push_back({name, from, {}, "", 0644}); }
  void text(const std::string& name, std::function<std::string()> make, unsigned mode = 0644) {
    out_.push_back({name, {}, std::move(make), "", mode});
  }
  /// Adds a file that several kernels may share, unless it was added already.
  void add_once(const std::string& name, const fs::path& from) {
    if (std::none_of(out_.begin(), out_.end(), [&](const BundleFile& piece) { return piece.name == name; }))
      file(name, from);
  }
  void add_missing(const std::string& name, const std::string& reason) {
    out_.push_back({name, {}, {}, reason, 0644});
  }

  /// The known bugs decide which steps a case omits.
  void add_known_bugs(const KernelBuild& build) {
    for (const Bug& bug : bugs_of_kernel(build, source_.repository, source_.known_bugs).possible)
      add_once(fmt::format("cases/bugs/{}/bug.toml", bug.id), bug.toml_file);
    if (const fs::path series = source_.repository / kFixSeriesFile; fs::exists(series))
      add_once(kFixSeriesFile, series);
  }

  void add_program() {
    const fs::path staging = staging_;
    text(
        "bin/o2lab",
        [staging] { return stripped_program_content(fmt::format("/proc/{}/exe", ::getpid()), staging); },
        0755);
    text(
        "bin/nbdkit-o2lab-filter.so",
        [staging] { return stripped_program_content(nbdkit_filter_path(), staging); }, 0755);
    text(
        "bin/qemu-o2lab-clock.so", [staging] { return stripped_program_content(clock_library(), staging); },
        0755);
    for (const fs::path& library : loaded_case_libraries())
      file("bin/cases/" + library.filename().native(), library);
  }

  /// The cases in NAME.cc compile the workload NAME.c when they run.
  void add_workload_source() {
    const RegisteredCase* known = find_case(source_.result->full_name());
    if (known == nullptr || !known->spec.file.ends_with(".cc")) return;
    const fs::path from = fs::path(known->spec.file).replace_extension(".c");
    const fs::path name = "cases" / from.parent_path().filename() / from.filename();
    if (fs::exists(source_.repository / name)) file(name, source_.repository / name);
  }

  /// Adds a case's script or reproducer at the path where register_scripts_of() gives it the same case name.
  /// Also adds the neighbouring files that it uses.
  void add_script() {
    const RegisteredCase* known = find_case(source_.result->full_name());
    if (known == nullptr) return;
    const fs::path from = known->spec.file;
    const fs::path script_copy =
        source_.case_dir / (is_reproducer(from) ? stored_reproducer_name(from) : "steps.sh");
    std::error_code ignored;
    if (!fs::exists(script_copy, ignored)) return;
    const fs::path folder = source_.result->suite == kBugSuite ? "bugs" / from.parent_path().filename()
                            : is_reproducer(from)              ? kReproducerFolder
                                                               : "";
    file(("cases" / folder / from.filename()).native(), script_copy);
    std::string included;
    for (const ScriptFile& used : files_used_by_case_file(from, read_file(script_copy))) {
      const fs::path name = ("cases" / folder / used.name).lexically_normal(),
                     path = from.parent_path() / used.name;
      if (used.skip_reason.empty())
        out_.push_back({name, path, {}, "", ::access(path.c_str(), X_OK) == 0 ? 0755U : 0644U});
      else
        add_missing(name, used.skip_reason);
      if (used.skip_reason.empty()) included += (included.empty() ? "" : ", ") + used.name;
    }
    if (!included.empty())
      fmt::print(stderr,
                 "o2lab: {}: the failure bundle also contains these files, which the script uses: {}\n",
                 source_.result->full_name(), included);
    file("lab/steps.bash", source_.repository / "lab/steps.bash");
    for (const char* helper : {"lab/nfs.bash", "lab/iscsi.bash", "lab/drbd.bash"})
      if (contains(read_file(script_copy), helper)) file(helper, source_.repository / helper);
  }

  void kernel(const KernelBuild& build) {
    const std::string to = KernelRef(build.flavour).dir().native() + "/";
    const fs::path& dir = build.dir;
    for (const char* name : {"build.json", "config", "release", "vmlinux", "bzImage", "initrd",
                             "modules.erofs", "vmlinux.debug"}) {
      const bool optional = std::string_view(name) == "bzImage" || std::string_view(name) == "initrd";
      if (!optional || fs::exists(dir / name)) file(to + name, dir / name);
    }
    std::error_code error;
    // The request tells which path in a script or topology stands for this kernel.
    if (const std::string request = "build/requests/" + build.flavour;
        KernelRef(build.flavour).is_from_files() && fs::exists(source_.repository / request, error))
      file(request, source_.repository / request);
    std::set<fs::path> modules;
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(dir / "modules", error))
      if (entry.is_regular_file()) modules.insert(entry.path());
    for (const fs::path& module : modules) file(to + fs::relative(module, dir).native(), module);
    if (modules.empty()) add_missing(to + "modules", "the build kept no modules with debug information");
  }

  /// Adds the patches of a kernel build, unless they have changed since the build. build.json has only their
  /// names and checksums, so all possible locations are searched, including cases/bugs and
  /// kernel-config/planted.
  void patches(const KernelBuild& build) {
    const BuildRecord record = build_record_of(build);
    const std::string series = record.series.value_or("none");
    bool of_series = false;
    for (const BuildPatch& patch : record.patches) {
      const std::string& name = patch.name;
      std::error_code error;
      bool changed = false;
      std::vector<PatchLocation> places = patch_locations(series, name);
      // The build may have used a converted copy of the patch (kernel-config/lib/input.sh).
      places.push_back({cache_dir() / "kernel/input" / patch.sha256.substr(0, 12) / name,
                        "kernel-config/patches/" + name, true});
      const auto here = std::find_if(places.begin(), places.end(), [&](const PatchLocation& place) {
        if (!fs::exists(place.file, error)) return false;
        const bool same = digest_of(place.file).sha256 == patch.sha256;
        changed = changed || !same;
        return same;
      });
      if (here == places.end()) {
        add_missing("kernel-config/patches/" + name,
                    fmt::format("{}: {}", (fs::path(series).parent_path() / name).native(),
                                changed ? "has changed since the kernel was built" : "no longer exists"));
        continue;
      }
      of_series = of_series || here->of_series;
      add_once(here->to, here->file);
    }
    if (of_series) add_once("kernel-config/patches/series", series);
  }

  struct PatchLocation {
    fs::path file;
    std::string to;  ///< path in the bundle
    bool of_series = false;
  };
  /// Returns the possible locations of a patch with this name, starting with the directory of the series.
  std::vector<PatchLocation> patch_locations(const fs::path& series, const std::string& name) const {
    std::vector<PatchLocation> out{
        {patch_path_in_series(series, name), "kernel-config/patches/" + name, true}};
    // The kernel may have been built from another checkout that shares the build cache, so search that
    // checkout too.
    for (const fs::path& root : {source_.repository, series.parent_path().parent_path().parent_path()}) {
      if (root.empty()) continue;
      std::set<fs::path> dirs{"kernel-config/fixes", "kernel-config/patches", "kernel-config/planted"};
      std::error_code ignored;
      for (const fs::directory_entry& bug : fs::directory_iterator(root / "cases/bugs", ignored))
        dirs.insert(fs::path("cases/bugs") / bug.path().filename());
      // Some patches have a variant for older kernels: 6.12/NAME beside NAME.
      for (const fs::path& dir : std::set<fs::path>(dirs))
        for (const fs::directory_entry& entry : fs::directory_iterator(root / dir, ignored))
          if (entry.is_directory()) dirs.insert(dir / entry.path().filename());
      for (const fs::path& dir : dirs)
        out.push_back(
            {root / dir / name, (dir / name).native(), dir.native().starts_with("kernel-config/patches")});
    }
    return out;
  }

  void add_results() {
    nlohmann::json run = *source_.run;
    run.erase("cases");
    text("case/run.json", [run] { return json_text(run, 1) + "\n"; });
    const nlohmann::json result = *source_.result;
    text("case/case.json", [result] { return json_text(result, 1) + "\n"; });
    file("case/events.jsonl", staging_ / "events.jsonl");
  }

  void add_case_files() {
    std::set<fs::path> files;
    std::error_code error;
    for (const fs::directory_entry& entry : fs::directory_iterator(source_.case_dir, error))
      if (entry.is_regular_file()) files.insert(entry.path());
    std::map<const KernelBuild*, std::shared_ptr<StackTraceSymbolizer>> known;
    const auto lines_of = [&](const std::string& name) {
      const KernelBuild* build = source_.kernel;
      for (const auto& [node, own] : source_.kernels)
        if (name.starts_with(fmt::format("node{}.", node))) build = own;
      std::shared_ptr<StackTraceSymbolizer>& lines = known[build];
      if (!lines) lines = std::make_shared<StackTraceSymbolizer>(build->dir);
      return lines;
    };
    for (const fs::path& path : files) {
      const std::string name = path.filename();
      if (name.starts_with("bundle") || path.extension() == ".img") continue;
      file("case/" + name, path);
      if (path.extension() == ".dmesg" || path.extension() == ".locks")
        text("case/" + name + ".decoded",
             [path, lines = lines_of(name)] { return lines->add_source_locations(read_file(path)); });
    }
  }

  /// Adds volume images, memory dumps and lock states. They come last, as they may exceed the size limit.
  void add_node_state() {
    std::vector<std::string> names{"shared0.o2image"};
    std::error_code error;
    for (const fs::directory_entry& entry : fs::directory_iterator(staging_, error))
      if (entry.path().extension() == ".o2image" || entry.path().extension() == ".vmcore")
        names.push_back(entry.path().filename());
    for (int node = 1; node <= source_.result->nodes; ++node) {
      names.push_back(memory_dump_name(node));
      if (!fs::exists(source_.case_dir / lock_state_file_name(node)))
        names.push_back(lock_state_file_name(node));
    }
    for (const auto& [name, reason] : missing_) names.push_back(name);
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    for (const std::string& name : names) {
      const auto reason = missing_.find(name);
      if (reason != missing_.end())
        add_missing("case/" + name, reason->second);
      else if (fs::exists(staging_ / name))
        file("case/" + name, staging_ / name);
      else
        add_missing("case/" + name, "the failure was detected only after the nodes had been powered off");
    }
  }

  const BundleSource& source_;
  const fs::path& staging_;
  const std::map<std::string, std::string>& missing_;
  std::vector<BundleFile> out_;
};

}  // namespace

std::vector<BundleFile> list_bundle_files(const BundleSource& source, const fs::path& staging,
                                          const std::map<std::string, std::string>& missing) {
  return BundleContents(source, staging, missing).all();
}

}  // namespace o2lab
