// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/session_recorder.h"

#include <poll.h>
#include <sys/socket.h>

#include "base/text/valid_text.h"
#include "worker/session_link.h"

namespace o2lab {

SessionRecorder::SessionRecorder(const fs::path& runtime_dir, EventLog& events)
    : socket_path_(runtime_dir / kSessionSocketName),
      listener_(listen_unix(socket_path_, SOMAXCONN)),
      events_(events),
      thread_([this] {
        // The last messages take a few rounds after the stop, but a failing accept4() must not last for ever.
        for (int rounds_left = 100; rounds_left > 0 && serve_once();)
          if (stop_.raised()) --rounds_left;
      }) {}

SessionRecorder::~SessionRecorder() {
  finish();
}

std::vector<SessionStep> SessionRecorder::finish() {
  std::error_code ignored;
  fs::remove(socket_path_, ignored);
  stop_.raise();
  if (thread_.joinable()) thread_.join();
  std::vector<SessionStep> out(steps_.begin(), steps_.end());
  std::erase_if(out, [](const SessionStep& step) { return step.line.empty(); });
  return out;
}

bool SessionRecorder::serve_once() {
  std::vector<pollfd> fds{{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
  for (const Client& client : clients_) fds.push_back({client.socket.get(), POLLIN, 0});
  if (::poll(fds.data(), fds.size(), -1) == 1 && fds[0].revents != 0) return false;
  auto client = clients_.begin();
  for (size_t i = 2; i < fds.size(); ++i) {
    const bool is_open = fds[i].revents == 0 || client->lines.read_more();
    while (const std::optional<nlohmann::json> message = client->lines.next_message())
      handle_message(*client, *message);
    client = is_open ? std::next(client) : clients_.erase(client);
  }
  while (UniqueFd peer{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)})
    clients_.emplace_back(std::move(peer));
  return true;
}

void SessionRecorder::handle_message(Client& client, nlohmann::json message) try {
  if (message.contains("line")) {
    client.step = &steps_.emplace_back(SessionStep{.line = message.value("line", ""),
                                                   .began = Clock::now(),
                                                   .lasts = message.value("lasts_ms", int64_t{0}) * 1ms});
    events_.add(client.step->began, 0, event_type::kCaseStep,
                {{"text", to_truncated_line(client.step->line)}, {"line", steps_.size()}});
  }
  if (client.step == nullptr) return;
  if (message.contains("node")) {
    const int node = message.value("node", 0);
    message.erase("node");
    message["by_user"] = true;
    message["ms"] = (Clock::now() - client.step->began) / 1ms;
    events_.add(node, event_type::kSshCommand, std::move(message));
  } else if (message.contains("input")) {
    client.step->input_file = message.value("input", "");
  } else if (message.contains("status")) {
    client.step->ended = Clock::now();
    client.step->status = message.value("status", 0);
  } else if (message.contains("refused")) {
    client.step->line.clear();
  }
} catch (const nlohmann::json::exception&) {
  client.step = nullptr;  // a client of another release must not end the lab
}

}  // namespace o2lab
