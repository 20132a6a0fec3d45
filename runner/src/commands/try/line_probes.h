// SPDX-License-Identifier: GPL-2.0-or-later
// Uses kprobes to measure which cases execute the lines that a patch changes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "kernel/changed_lines.h"

namespace o2lab {

using FileLine = std::pair<std::string, int>;
/// For each source line, the addresses ("places") at which its statement begins, in kprobe syntax:
/// "ocfs2:ocfs2_mknod+291". An empty string stands for an address that cannot be probed.
using LineAddresses = std::map<FileLine, std::set<std::string>>;

/// Looks up the lines in the line tables of all modules below `modules`. Lines without code are omitted.
LineAddresses find_line_addresses(const fs::path& modules, const std::set<FileLine>& lines);

/// Returns the line of the code at each address in kprobe syntax, followed by the lines at which its function
/// was inlined. The files have no directories. Addresses without debug information are omitted.
std::map<std::string, std::vector<FileLine>> find_source_lines(const fs::path& modules,
                                                               const std::set<std::string>& addresses);

/// The coverage of one changed line.
struct LineCoverage {
  ChangedLine changed_line;
  bool fully_probed = false;                 ///< every address has a kprobe, so no hit means not executed
  std::vector<std::string> executing_cases;  ///< cases that executed the line
  std::vector<std::string> cases_entering_function;  ///< cases that hit any probe in the line's function
  bool function_never_called = false;  ///< the function's entry was probed, and no case reached it
  bool is_known_unexecuted() const { return fully_probed && executing_cases.empty(); }
};

/// Measures which case executes which changed line, with a kprobe on each line.
class LineProbes {
 public:
  /// The number of kprobes is limited because setting one takes 0.1 to 0.3 s at boot without KVM. Each probe
  /// takes that time again when a case loads the module, which counts against the case's timeout.
  static constexpr size_t kMaxProbes = 64;

  /// Returns the source lines whose addresses are needed to probe these changes.
  static std::set<FileLine> lines_to_locate(const std::vector<ChangedLine>& lines);
  LineProbes(std::vector<ChangedLine> lines, LineAddresses places);

  bool empty() const { return probe_numbers_.empty(); }
  /// Returns the shell script that sets the kprobes. A node runs it after it has booted or been restored.
  std::string kprobe_setup_script() const;
  /// Creates a copy of the kernel build `kernel_dir` that includes the probe script. Returns the directory of
  /// the copy, which is next to the original.
  fs::path copy_kernel_with_probe_script(const fs::path& kernel_dir) const;

  /// Records which kprobes were set, rejected and hit, from the probe log of one node in the case named
  /// `test`.
  void add_probe_log(const std::string& test, const std::string& log);
  /// Reads the kprobe logs of all nodes from `dir`, the result directory of the case named `test`.
  void add_probe_logs_from_dir(const std::string& test, const fs::path& dir);
  std::vector<LineCoverage> coverage() const;
  /// Returns true if there are lines to probe, but no node has tried to set a probe.
  bool is_unused() const { return !empty() && installed_probes_.empty() && rejected_probes_.empty(); }

 private:
  /// Adds the cases that hit the line to `cases`. Returns true if all addresses of the line were probed.
  bool collect_hits(const FileLine& line, std::set<std::string>& cases) const;
  FileLine line_to_probe(const ChangedLine& line) const;

  std::vector<ChangedLine> changed_lines_;
  LineAddresses line_addresses_;
  std::map<std::string, size_t> probe_numbers_;  ///< maps each probed address to its probe number
  std::set<size_t> installed_probes_, rejected_probes_;
  std::map<size_t, std::set<std::string>> cases_by_probe_hit_;
};

}  // namespace o2lab
