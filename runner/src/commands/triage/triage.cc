// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab triage`: summarises the logs of a real cluster, and finds the known bugs in them.
#include "base/error.h"
#include "base/text/valid_text.h"
#include "cli/command.h"
#include "commands/triage/diagnosis_output.h"
#include "triage/log_scanner.h"

namespace o2lab {

int triage_command(Args& args) {
  std::vector<std::string> logs;
  bool as_json = false;
  args.add("log", logs,
           "Output of dmesg or journalctl, a syslog file or a mail; may be compressed; - is standard input")
      .required();
  args.add_flag("--json", as_json, "Print the result as JSON");
  args.set_help_footer(R"(Exit: 0 all logs were read, whether or not a bug matches; 2 a log could not be read.

  o2lab triage node1.dmesg node2.dmesg
  o2lab triage /var/log/kern.log /var/log/kern.log.2.gz)");
  if (!args.parse()) return 0;

  const fs::path repository = repository_root();
  const std::vector<Bug> bugs = load_valid_bugs(repository);
  LogScanner scanner(signatures_of(bugs));
  int code = 0;
  for (const std::string& log : logs) {
    if (const std::optional<std::string> problem = scanner.scan(log)) {
      fmt::print(stderr, "o2lab: {}\n", *problem);
      code = exit_code(ErrorKind::input);
    }
  }
  const Diagnosis diagnosis = diagnose(scanner.summaries(), bugs, repository);
  // "Nothing found" would be wrong for a log that was not read.
  if (code == 0 || !diagnosis.nodes.empty())
    fmt::print("{}", as_json ? json_text(diagnosis_json(diagnosis), 2) + "\n" : diagnosis_text(diagnosis));
  return code;
}

}  // namespace o2lab
