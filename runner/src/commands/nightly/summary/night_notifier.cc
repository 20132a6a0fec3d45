// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_notifier.h"

#include <sys/mman.h>
#include <unistd.h>

#include <csignal>

#include "base/error.h"
#include "base/process/process.h"
#include "base/text/strings.h"

namespace o2lab {

NightNotifier::NightNotifier()
    : text_(::memfd_create("report", MFD_CLOEXEC)), page_(::memfd_create("page", MFD_CLOEXEC)) {
  if (!text_ || !page_) fail_errno("memfd_create");
}

void NightNotifier::set_message(const std::string& text, const fs::path& page) const {
  for (const auto& [fd, content] : {std::pair(text_.get(), text), std::pair(page_.get(), page.native())})
    if (::ftruncate(fd, 0) != 0 || ::pwrite(fd, content.data(), content.size(), 0) < 0)
      fail_errno("store the report");
}

int NightNotifier::send(const std::string& command, int exit_code) const {
  const int signal = exit_code - 128;
  if (command.empty() || signal == SIGINT || signal == SIGTERM || signal == SIGHUP) return exit_code;
  if (signal > 0) set_message(fmt::format("nightly run: ended by {}\n", ExitStatus{-1, signal}.text()));
  const std::string headline = first_line(read_rest(text_));
  if (headline.empty()) return exit_code;
  ::lseek(text_.get(), 0, SEEK_SET);
  Process process = Process::start({{"sh", "-c", command},
                                    {{"O2LAB_HEADLINE", headline},
                                     {"O2LAB_EXIT_CODE", std::to_string(exit_code)},
                                     {"O2LAB_REPORT", read_rest(page_)}},
                                    {},
                                    text_.get()});
  const std::optional<ExitStatus> status = process.wait(Deadline::in_host_time(5min));
  if (status && status->ok()) return exit_code;
  if (!status) process.stop_group(2s);
  fmt::print(stderr, "o2lab: --notify: the command has failed: {}\n",
             status ? status->text() : "it did not end in 5 minutes");
  return exit_code == 0 ? 1 : exit_code;
}

}  // namespace o2lab
