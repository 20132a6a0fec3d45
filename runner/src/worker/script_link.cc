// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/script_link.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "base/error.h"
#include "base/text/strings.h"
#include "cluster/node_name.h"
#include "worker/json_lines.h"

namespace o2lab {

/// Parses an argument of sleep(1).
static double seconds_to_sleep(const std::string& text) {
  static const std::map<std::string, double> units{{"", 1}, {"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}};
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (end == text.c_str() || !(number >= 0) || !units.contains(end))
    fail(ErrorKind::input, "sleep {}: use a time such as 0.5, 30s or 2m", text);
  return number * units.at(end);
}

ScriptLink::ScriptLink() {
  std::error_code ignored;
  if (const char* path = std::getenv(kScriptSocketVariable); path != nullptr && fs::exists(path, ignored))
    socket_ = connect_unix(path);
}

void ScriptLink::keep_across_exec() const {
  if (socket_) ::fcntl(socket_.get(), F_SETFD, 0);
}

void ScriptLink::send(const nlohmann::json& message) const {
  if (socket_) JsonLines(socket_.get()).send(message);
}

std::string ScriptLink::request(const nlohmann::json& message) const {
  send(message);
  JsonLines lines(socket_.get());
  std::optional<nlohmann::json> reply;
  while (!reply && lines.read_more()) reply = lines.next_message();
  if (!reply) fail(ErrorKind::infra, "the case has ended");
  if (reply->contains("error")) throw Error(ErrorKind::input, reply->value("error", ""));
  return reply->value("text", "");
}

int run_script_wait(const std::vector<std::string>& arguments) {
  if (arguments.size() < 2) fail(ErrorKind::input, "sleep: the time is missing");
  nlohmann::json message;
  if (arguments[0] == "death") {
    for (const std::string& name : split_at(arguments[1], ','))
      message["death"].push_back(parse_number<int>(name).value_or(node_number(name)));
  } else {
    constexpr double kInfiniteSeconds = 1e8;
    double seconds = 0;
    for (size_t i = 1; i < arguments.size(); ++i) seconds += seconds_to_sleep(arguments[i]);
    message["sleep"] = std::min(seconds, kInfiniteSeconds);
  }
  fmt::print("{}\n", ScriptLink().request(message));
  return 0;
}

}  // namespace o2lab
