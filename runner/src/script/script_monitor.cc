// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_monitor.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>

#include "base/error.h"
#include "base/event_types.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr int kScriptPollMs = 20;
/// How long a script must have been waiting before the clock skips time. Quick commands are over by then.
constexpr Duration kScriptQuietTime = 40ms;
constexpr int kMaxLoggedCommands = 10000;

/// Returns whether a thread of this process or of a descendant computes or waits for the host's disk.
bool is_process_tree_running(const std::string& pid) {
  std::error_code has_exited;
  for (fs::directory_iterator task("/proc/" + pid + "/task", has_exited), last; task != last;
       task.increment(has_exited)) {
    const std::string stat = read_file_or_empty(task->path() / "stat");
    if (const size_t end = stat.rfind(") ");
        end != std::string::npos && (stat[end + 2] == 'R' || stat[end + 2] == 'D'))
      return true;
    if (std::ranges::any_of(split_words(read_file_or_empty(task->path() / "children")),
                            is_process_tree_running))
      return true;
  }
  return false;
}

bool has_input_now(const UniqueFd& fd) {
  pollfd ready{fd.get(), POLLIN, 0};
  return ::poll(&ready, 1, 0) > 0;
}

}  // namespace

ScriptMonitor::ScriptMonitor(fs::path socket, EventLog& events, FindDeath find_death)
    : socket_path_(std::move(socket)),
      listener_(listen_unix(socket_path_, SOMAXCONN)),
      events_(events),
      find_death_(std::move(find_death)) {}

ScriptMonitor::~ScriptMonitor() {
  for (const Client& client : clients_) log_command(client);
  std::error_code ignored;
  fs::remove(socket_path_, ignored);
}

void ScriptMonitor::note_activity() {
  idle_.reset();
  last_activity_ = HostClock::now();
}

void ScriptMonitor::serve(pid_t script) {
  std::vector<pollfd> sockets{{listener_.get(), POLLIN, 0}};
  for (const Client& client : clients_) sockets.push_back({client.socket.get(), POLLIN, 0});
  if (::poll(sockets.data(), sockets.size(), kScriptPollMs) > 0) note_activity();
  while (UniqueFd peer{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)})
    clients_.emplace_back(std::move(peer));
  for (auto client = clients_.begin(); client != clients_.end();) {
    if (read_messages(*client)) {
      reply_if_due(*client++);
    } else {
      log_command(*client);
      client = clients_.erase(client);
    }
  }
  if (clients_.empty() || !std::ranges::all_of(clients_, &Client::is_waiting) ||
      is_process_tree_running(std::to_string(script)))
    note_activity();
  else if (!idle_ && HostClock::now() - last_activity_ >= kScriptQuietTime)
    idle_.emplace();
}

/// Returns false if the client has closed the connection.
bool ScriptMonitor::read_messages(Client& client) {
  bool is_open = true;
  while (is_open && has_input_now(client.socket)) is_open = client.lines.read_more();
  while (const std::optional<nlohmann::json> message = client.lines.next_message()) {
    client.is_waiting = true;
    if (message->contains("command")) {
      client.node = message->value("node", 0);
      client.command = message->value("command", "");
      client.started = Clock::now();
      if (!is_cleaning_up_)
        for (auto& [name, program] : missing_programs_) program.failed_last_command = false;
    } else if (message->contains("status")) {
      client.outcome = *message;
    } else if (message->contains("missing") && is_cleaning_up_) {
      missing_programs_.try_emplace(message->value("missing", ""),
                                    MissingProgram{client.node, client.command, Clock::now()});
    } else if (message->contains("missing")) {
      if (MissingProgram& program = missing_programs_[message->value("missing", "")]; !program.was_ignored)
        program = {client.node, client.command, Clock::now(), message->value("ignored", false),
                   !message->value("handled", false)};
    } else if (message->contains("sleep")) {
      client.wake_at = Clock::now() + std::chrono::duration_cast<Duration>(message->value("sleep", 0.0) * 1s);
      client.clock_deadline.emplace(*client.wake_at);
    } else if (message->contains("death")) {
      message->at("death").get_to(client.awaited_deaths);
    }
  }
  return is_open;
}

void ScriptMonitor::reply_if_due(Client& client) {
  if (!client.is_waiting) return;
  nlohmann::json reply;
  if (client.wake_at && Clock::now() >= *client.wake_at)
    reply["text"] = std::to_string(Clock::now().time_since_epoch() / 1ms);
  try {
    if (!client.awaited_deaths.empty())
      if (const std::optional<int> node = find_death_(client.awaited_deaths))
        reply["text"] = fmt::format("node{}", *node);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::input) throw;
    reply["error"] = error.what();
  }
  if (reply.is_null()) return;
  note_activity();
  client.is_waiting = false;
  client.lines.send(reply);
}

void ScriptMonitor::log_command(const Client& client) {
  if (client.node == 0 || logged_commands_ == kMaxLoggedCommands) return;
  ++logged_commands_;
  nlohmann::json fields = client.outcome;
  fields["command"] = client.command;
  fields["by_user"] = true;
  fields["ms"] = (Clock::now() - client.started) / 1ms;
  events_.add(client.node, event_type::kSshCommand, std::move(fields));
}

}  // namespace o2lab
