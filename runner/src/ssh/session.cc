// SPDX-License-Identifier: GPL-2.0-or-later
#include "ssh/session.h"

#include <poll.h>

#include <cerrno>

#include "base/process/signals.h"
#include "base/time/lab_clock.h"
#include "ssh/key_ptr.h"

namespace o2lab {

namespace {

// In order of preference; the second choices are for servers other than the Dropbear of the nodes. Under TCG,
// copying 8 MB out of a guest took 3.0 and 6.8 s with chacha20-poly1305, 8.8 and 7.6 s with aes128-ctr and
// hmac-sha2-256 (ssh(1), busy host).
constexpr const char* kKeyExchange = "curve25519-sha256,curve25519-sha256@libssh.org";
constexpr const char* kCiphers = "chacha20-poly1305@openssh.com,aes128-ctr";
constexpr const char* kMacs = "hmac-sha2-256,hmac-sha1";

std::string fingerprint(ssh_key key) {
  unsigned char* hash = nullptr;
  size_t size = 0;
  if (ssh_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &hash, &size) != 0) return "(no fingerprint)";
  char* text = ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, size);
  std::string out = text != nullptr ? text : "(no fingerprint)";
  ssh_string_free_char(text);
  ssh_clean_pubkey_hash(&hash);
  return out;
}

KeyPtr import_host_public_key(const SshTarget& target) {
  const std::string& line = target.host_public_key;
  const size_t blank = line.find(' ');
  ssh_key key = nullptr;
  if (blank == std::string::npos ||
      ssh_pki_import_pubkey_base64(line.substr(blank + 1, line.find(' ', blank + 1) - blank - 1).c_str(),
                                   ssh_key_type_from_name(line.substr(0, blank).c_str()), &key) != SSH_OK)
    fail(ErrorKind::infra, "{}: `{}` is not a public host key", target.node, line);
  return KeyPtr(key);
}

}  // namespace

SshSession::SshSession(const SshTarget& target, Deadline deadline, const StopFd& gone)
    : target_(target), node_gone_(gone), session_(ssh_new()), event_(ssh_event_new()) {
  if (!session_ || !event_)
    fail(ErrorKind::infra, "{}: out of memory while creating a libssh session", target_.node);
  set_options();
  connect(deadline);
  check_host_key();
  log_in(deadline);
  if (ssh_event_add_session(event_.get(), session_.get()) != SSH_OK)
    fail_connection_lost("setting up its poll loop");
}

SshSession::~SshSession() {
  if (event_) ssh_event_remove_session(event_.get(), session_.get());
  // In non-blocking mode, ssh_disconnect() sends only what the socket accepts at once, and then closes the
  // socket.
  ssh_disconnect(session_.get());
}

void SshSession::set_options() {
  ssh_session s = session_.get();
  const bool off = false;
  const int on = 1;
  const int zero = 0;
  const unsigned port = target_.port;
  const auto set = [&](ssh_options_e option, const void* value) {
    if (ssh_options_set(s, option, value) != 0)
      fail(ErrorKind::infra, "{}: libssh refuses option {}: {}", target_.node, static_cast<int>(option),
           last_libssh_error());
  };
  set(SSH_OPTIONS_PROCESS_CONFIG, &off);
  set(SSH_OPTIONS_HOST, target_.host.c_str());
  set(SSH_OPTIONS_PORT, &port);
  set(SSH_OPTIONS_USER, target_.user.c_str());
  set(SSH_OPTIONS_KNOWNHOSTS, "/dev/null");
  set(SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null");
  set(SSH_OPTIONS_NODELAY, &on);
  set(SSH_OPTIONS_PASSWORD_AUTH, &zero);
  set(SSH_OPTIONS_KBDINT_AUTH, &zero);
  set(SSH_OPTIONS_GSSAPI_AUTH, &zero);
  set(SSH_OPTIONS_KEY_EXCHANGE, kKeyExchange);
  set(SSH_OPTIONS_HOSTKEYS, "ssh-ed25519");
  set(SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, "ssh-ed25519");
  set(SSH_OPTIONS_CIPHERS_C_S, kCiphers);
  set(SSH_OPTIONS_CIPHERS_S_C, kCiphers);
  set(SSH_OPTIONS_HMAC_C_S, kMacs);
  set(SSH_OPTIONS_HMAC_S_C, kMacs);
  set(SSH_OPTIONS_COMPRESSION, "no");
  ssh_set_blocking(s, 0);
}

void SshSession::connect(Deadline deadline) {
  const std::string what = fmt::format("connection to {}:{}", target_.host, target_.port);
  if (drive(what, deadline, [&] { return ssh_connect(session_.get()); }) != SSH_OK)
    fail_connection_lost("making the " + what);
}

void SshSession::check_host_key() const {
  ssh_key raw = nullptr;
  if (ssh_get_server_publickey(session_.get(), &raw) != SSH_OK) fail_connection_lost("reading its host key");
  const KeyPtr shown(raw);
  const KeyPtr wanted = import_host_public_key(target_);
  if (ssh_key_cmp(shown.get(), wanted.get(), SSH_KEY_CMP_PUBLIC) != 0)
    fail(
        ErrorKind::infra,
        "{}: the SSH server at {}:{} shows host key {} instead of {}: a server other than the node's is using this port",
        target_.node, target_.host, target_.port, fingerprint(shown.get()), fingerprint(wanted.get()));
}

void SshSession::log_in(Deadline deadline) {
  ssh_key raw = nullptr;
  if (ssh_pki_import_privkey_file(target_.private_key.c_str(), nullptr, nullptr, nullptr, &raw) != SSH_OK)
    fail(ErrorKind::infra, "{}: cannot read the SSH key {}", target_.node, target_.private_key.native());
  const KeyPtr key(raw);
  const int answer = drive("login", deadline, [&] {
    const int step = ssh_userauth_publickey(session_.get(), nullptr, key.get());
    return step == SSH_AUTH_AGAIN ? SSH_AGAIN : step;
  });
  if (answer != SSH_AUTH_SUCCESS)
    fail(ErrorKind::infra, "{}: SSH login as {} with {} refused: {}", target_.node, target_.user,
         target_.private_key.native(), last_libssh_error());
}

void SshSession::wait(Deadline deadline, int wake) const {
  const int flags = ssh_get_poll_flags(session_.get());
  pollfd fds[4] = {{ssh_get_fd(session_.get()), POLLIN, 0},
                   {node_gone_.get(), POLLIN, 0},
                   {wake, POLLIN, 0},
                   {stop_signal_fd(), POLLIN, 0}};
  if ((flags & SSH_WRITE_PENDING) != 0) fds[0].events |= POLLOUT;
  {
    const IdleScope idle;
    if (::poll(fds, 4, deadline.poll_ms()) < 0 && errno != EINTR) fail_errno("poll");
  }
  if (fds[1].revents != 0) fail(ErrorKind::node_gone, "{} is gone", target_.node);
  if (fds[3].revents != 0) fail(ErrorKind::infra, "interrupted");
}

void SshSession::process() {
  const int answer = ssh_event_dopoll(event_.get(), 0);
  if (answer == SSH_ERROR || !connected()) fail_connection_lost("waiting for data");
}

std::string SshSession::last_libssh_error() const {
  const char* text = ssh_get_error(session_.get());
  return text != nullptr && text[0] != '\0' ? text : "no reason given";
}

void SshSession::fail_connection_lost(const std::string& doing) const {
  // When a node dies, its SSH socket often breaks shortly before the death is reported through node_gone_.
  // Wait briefly for that report, because ErrorKind::node_gone is the more useful error.
  pollfd p{node_gone_.get(), POLLIN, 0};
  if (::poll(&p, 1, 200) > 0) fail(ErrorKind::node_gone, "{} is gone", target_.node);
  fail(ErrorKind::infra, "{}: SSH failed while {}: {}", target_.node, doing, last_libssh_error());
}

}  // namespace o2lab
