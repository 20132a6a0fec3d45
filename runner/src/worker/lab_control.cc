// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/lab_control.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "base/time/clock_stop.h"
#include "base/time/lab_clock.h"
#include "fuzz/replay.h"
#include "worker/json_lines.h"
#include "worker/script_link.h"
#include "worker/sweep_requests.h"

namespace o2lab {

namespace {

constexpr const char* kControlSocketName = "control";
constexpr int kFaultExpiryPollMs = 100;  ///< the poll interval for expiring timed faults

/// Throws ErrorKind::input for a fault that needs a running guest, if gdb has stopped the lab.
const FaultRequest& require_possible_now(const FaultRequest& request) {
  if (!lab_clock_is_stopped()) return request;
  if (fault_kind_of(request).target == FaultKind::Target::node && request.name != "kill")
    fail(ErrorKind::input, "fault {}: gdb has stopped the lab: enter `continue` in gdb first", request.name);
  return request;
}

nlohmann::json reply_of_lab(const fs::path& runtime_dir, const nlohmann::json& request,
                            std::optional<std::chrono::seconds> limit) {
  std::error_code error;
  if (!fs::exists(runtime_dir / kControlSocketName, error))
    fail(
        ErrorKind::input,
        "this lab is running a case and does not accept manual faults: use a lab started with `{} up` or held by --keep",
        invoked_program_name());
  const UniqueFd socket = connect_unix(runtime_dir / kControlSocketName);
  JsonLines lines(socket.get());
  lines.send(request);
  const ScriptLink script;
  script.send({{"request", true}});
  pollfd replied{socket.get(), POLLIN, 0};
  if (limit && ::poll(&replied, 1, static_cast<int>(*limit / 1ms)) == 0)
    fail(ErrorKind::timeout, "the lab is busy with a fault command");
  std::optional<nlohmann::json> answer;
  while (!answer && lines.read_more()) answer = lines.next_message();
  if (!answer) fail(ErrorKind::infra, "the lab exited before it replied");
  if (answer->contains("error"))
    throw Error(answer->value("kind", ErrorKind::infra), answer->value("error", ""));
  return *answer;
}

}  // namespace

LabControl::LabControl(const fs::path& runtime_dir, Lab& lab, std::function<void()> before_request,
                       bool remount)
    : lab_(lab),
      faults_(lab, remount),
      before_request_(std::move(before_request)),
      socket_path_(runtime_dir / kControlSocketName),
      socket_(listen_unix(socket_path_)) {
  thread_ = std::thread([this] { serve(); });
}

LabControl::~LabControl() {
  stop_.raise();
  thread_.join();
  std::error_code ignored;
  fs::remove(socket_path_, ignored);
}

void LabControl::serve() {
  while (!stop_.raised()) {
    std::array<pollfd, 2> wake{{{socket_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
    ::poll(wake.data(), wake.size(), kFaultExpiryPollMs);
    try {
      faults_.end_expired_faults();
    } catch (const std::exception&) {
      // Ending an expired fault has failed. The error is recorded in the timeline, and the next fault request
      // will run into it too.
    }
    const UniqueFd peer(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!peer) continue;
    JsonLines lines(peer.get());
    std::optional<nlohmann::json> request;
    while (!request && lines.read_more()) request = lines.next_message();
    if (request) lines.send(handle_request(*request));
  }
}

nlohmann::json LabControl::handle_request(const nlohmann::json& request) {
  const BusyScope at_work;
  try {
    if (before_request_) before_request_();
    const UserInvocation caller{request.value("program", "o2lab"), request.value("lab", "")};
    if (request.contains("fault"))
      return {{"lines",
               {faults_.inject_fault(require_possible_now(request["fault"].get<FaultRequest>()), caller)}}};
    if (request.contains("gdb")) return start_gdb_session(request["gdb"].get<int>());
    if (request.contains("heal")) return {{"lines", faults_.heal(request["heal"].get<int>(), caller)}};
    if (request.contains("sweep")) return {{"lines", handle_sweep_request(lab_, request["sweep"])}};
    if (request.contains("fuzz_program")) {
      const FuzzProgram program = parse_fuzz_program(request["fuzz_program"].get<std::string>());
      return {{"lines", split_lines(to_valid_utf8(replay_fuzz_program(lab_, program).trace))}};
    }
    return {{"lines", faults_.list_active(caller)}};
  } catch (const Error& error) {
    return {{"error", error.what()}, {"kind", error.kind()}};
  } catch (const std::exception& error) {
    return {{"error", error.what()}, {"kind", ErrorKind::infra}};
  }
}

nlohmann::json LabControl::start_gdb_session(int node) {
  if (gdb_ && gdb_->is_in_use())
    fail(ErrorKind::input, "gdb is already attached to {} of this lab: quit that gdb first",
         gdb_->target().name());
  gdb_.reset();
  Node& target = lab_.node(node);
  gdb_ = std::make_unique<GdbSession>(lab_.cluster(), target, stop_);
  return {{"socket", gdb_->socket().native()},
          {"kernel_dir", target.kernel().dir.native()},
          {"kernel", target.kernel().flavour}};
}

std::vector<std::string> send_lab_request(const fs::path& runtime_dir, const nlohmann::json& request,
                                          std::optional<std::chrono::seconds> limit) {
  return reply_of_lab(runtime_dir, request, limit).at("lines").get<std::vector<std::string>>();
}

GdbAccess request_gdb_access(const fs::path& runtime_dir, int node) {
  const nlohmann::json reply = reply_of_lab(runtime_dir, {{"gdb", node}}, {});
  if (!reply.contains("socket"))
    fail(ErrorKind::input, "an older o2lab started this lab, so gdb cannot attach: start it again");
  return {reply.value("socket", ""), reply.value("kernel_dir", ""), reply.value("kernel", "")};
}

}  // namespace o2lab
