// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/parallel.h"

#include <algorithm>
#include <future>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/time/lab_clock.h"
#include "base/timeout_error.h"

namespace o2lab {

void run_in_parallel(size_t count, const std::function<void(size_t)>& work) {
  if (count == 1) return work(0);
  std::vector<std::future<void>> running;
  running.reserve(count);
  for (size_t index = 0; index < count; ++index)
    running.push_back(std::async(std::launch::async, [&work, index] {
      const BusyScope busy;
      work(index);
    }));
  const IdleScope idle;
  std::string messages;
  ErrorKind kind = ErrorKind::infra;
  Duration waited{};
  for (std::future<void>& one : running) {
    try {
      one.get();
    } catch (const Error& error) {
      if (messages.empty()) kind = error.kind();
      waited = std::max(waited, waited_before(error));
      if (!contains(messages, error.what()))
        messages += (messages.empty() ? "" : "; ") + std::string(error.what());
    }
  }
  if (kind == ErrorKind::timeout) throw TimeoutError(waited, messages);
  if (!messages.empty()) throw Error(kind, messages);
}

}  // namespace o2lab
