// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/syzbot_title.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "base/text/strings.h"
#include "console/report_frames.h"
#include "console/report_rules.h"

namespace o2lab {

namespace {

struct SyzbotName {
  std::string_view text;  ///< occurs in the headline of the report, or in a line before it
  std::string_view name;
};

// The first match wins.
constexpr std::array kSyzbotNames{
    SyzbotName{"list_del corruption", "BUG: corrupted list"},
    SyzbotName{"list_add corruption", "BUG: corrupted list"},
    SyzbotName{"refcount_t: ", "WARNING: refcount bug"},
    SyzbotName{"ODEBUG: ", "WARNING: ODEBUG bug"},
    SyzbotName{"DEBUG_LOCKS_WARN_ON(", "WARNING: locking bug"},
    SyzbotName{"Invalid wait context", "WARNING: locking bug"},
    SyzbotName{"possible circular locking", "possible deadlock"},
    SyzbotName{"possible recursive locking", "possible deadlock"},
    SyzbotName{"possible irq lock inversion", "possible deadlock"},
    SyzbotName{"-unsafe lock order", "possible deadlock"},
    SyzbotName{"inconsistent lock state", "inconsistent lock state"},
    SyzbotName{"bad unlock balance", "WARNING: bad unlock balance"},
    SyzbotName{"held lock freed", "WARNING: held lock freed"},
    SyzbotName{"still has locks held", "WARNING: still has locks held"},
    SyzbotName{"suspicious RCU usage", "WARNING: suspicious RCU usage"},
    SyzbotName{"trying to register non-static key", "INFO: trying to register non-static key"},
    SyzbotName{"sleeping function called", "BUG: sleeping function called from invalid context"},
    SyzbotName{"scheduling while atomic", "BUG: scheduling while atomic"},
    SyzbotName{"spinlock bad magic", "BUG: spinlock bad magic"},
    SyzbotName{"kernel NULL pointer dereference", "BUG: unable to handle kernel NULL pointer dereference"},
    SyzbotName{"unable to handle page fault", "BUG: unable to handle kernel paging request"},
    SyzbotName{"stack guard page was hit", "BUG: stack guard page was hit"},
    SyzbotName{"general protection fault", "general protection fault"},
    SyzbotName{"stack segment: ", "stack segment fault"},
    SyzbotName{"divide error: ", "divide error"},
    SyzbotName{"invalid opcode: ", "invalid opcode"},
    SyzbotName{"kernel BUG at ", "kernel BUG"},
    SyzbotName{"BUG: soft lockup", "BUG: soft lockup"},
    SyzbotName{"INFO: task ", "INFO: task hung"},
    SyzbotName{"INFO: rcu", "INFO: rcu detected stall"},
};

/// Returns true for helpers that only detect or suffer a fault of their caller.
bool is_library_function(std::string_view name) {
  constexpr std::array kPrefixes{"raw_spin_",
                                 "raw_read_",
                                 "raw_write_",
                                 "do_raw_",
                                 "spin_",
                                 "mutex_",
                                 "rwsem_",
                                 "down_",
                                 "up_read",
                                 "up_write",
                                 "lock_acquire",
                                 "lock_release",
                                 "lockdep_",
                                 "lockref_",
                                 "register_lock_class",
                                 "assign_lock_",
                                 "check_",
                                 "mark_lock",
                                 "mark_usage",
                                 "validate_chain",
                                 "print_",
                                 "kasan_",
                                 "asan_",
                                 "kfence_",
                                 "ubsan_",
                                 "debug_",
                                 "refcount_",
                                 "list_",
                                 "memcpy",
                                 "memmove",
                                 "memset",
                                 "memcmp",
                                 "strlen",
                                 "strnlen",
                                 "strcmp",
                                 "strncmp",
                                 "strscpy",
                                 "kfree",
                                 "kvfree",
                                 "kmalloc",
                                 "kmem_cache_",
                                 "slab_",
                                 "wake_up",
                                 "try_to_wake_up",
                                 "queue_work",
                                 "cancel_work",
                                 "might_",
                                 "find_next_",
                                 "find_first_",
                                 "fortify_",
                                 "exc_",
                                 "asm_",
                                 "handle_",
                                 "do_trap",
                                 "do_error_trap",
                                 "die",
                                 "page_fault_oops",
                                 "do_user_addr_",
                                 "wait_for_",
                                 "schedule"};
  name.remove_prefix(std::min(name.find_first_not_of('_'), name.size()));
  return std::ranges::any_of(kPrefixes, [&](const char* prefix) { return name.starts_with(prefix); });
}

/// Returns the first function after the headline that is not a library function. The instruction pointer
/// comes before the call trace.
std::string guilty_function(const std::vector<std::string>& bodies, size_t headline) {
  constexpr size_t kMaxFrames = 32;
  constexpr std::string_view kKernelRip = "RIP: 0010:";
  std::vector<std::string> functions = significant_frames(bodies, headline, kMaxFrames);
  for (size_t i = headline; i < bodies.size() && !bodies[i].starts_with("Call Trace:"); ++i)
    if (bodies[i].starts_with(kKernelRip))
      functions.insert(functions.begin(), function_name_of_symbol(bodies[i].substr(kKernelRip.size())));
  for (const std::string& function : functions)
    if (!function.empty() && !is_library_function(function)) return function;
  return {};
}

/// Returns "KASAN: use-after-free" for the headline "BUG: KASAN: use-after-free in f+0x1/0x2", and adds the
/// direction of the access if the report has one.
std::string sanitizer_finding(const std::vector<std::string>& bodies, size_t headline) {
  std::string line = bodies[headline];
  if (line.starts_with("BUG: ")) line.erase(0, 5);
  line = line.substr(0, line.find(" in "));
  for (const std::string& body : bodies)
    if (body.starts_with("Read of size ") || body.starts_with("Write of size "))
      return line + " " + body.substr(0, body.find(' '));
  return line;
}

/// Returns the title without its function, or an empty string if syzbot has no special name for the report.
std::string syzbot_name_of(ReportKind kind, const std::vector<std::string>& bodies, size_t headline) {
  if (kind == ReportKind::kasan || kind == ReportKind::ubsan) return sanitizer_finding(bodies, headline);
  // A debugging check prints its message before the WARN or BUG line. Newer kernels print it after that line.
  const size_t end = std::min(bodies.size(), headline + (kind == ReportKind::warning ? 2 : 1));
  for (const SyzbotName& one : kSyzbotNames)
    for (size_t i = 0; i < end; ++i)
      if (contains(bodies[i], one.text)) return std::string(one.name);
  return kind == ReportKind::warning ? "WARNING" : "";
}

}  // namespace

std::string syzbot_title(const std::string& report) {
  std::vector<std::string> bodies;
  for (const std::string& line : split_lines(report)) bodies.emplace_back(parse_console_line(line).body);
  for (size_t headline = 0; headline < bodies.size(); ++headline) {
    const std::optional<ReportKind> kind = headline_kind(bodies[headline]);
    if (!kind) continue;
    if (kind == ReportKind::ocfs2_fence) return {};
    if (kind == ReportKind::panic) return "kernel " + kernel_report_title(*kind, bodies, headline);
    const std::string name = syzbot_name_of(*kind, bodies, headline);
    if (name.empty()) return kernel_report_title(*kind, bodies, headline);
    const std::string function = guilty_function(bodies, headline);
    return function.empty() ? name : fmt::format("{} in {}", name, function);
  }
  return {};
}

}  // namespace o2lab
