// SPDX-License-Identifier: GPL-2.0-or-later
#include "disk/write_watcher.h"

#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"

namespace o2lab {

WriteWatcher::WriteWatcher(DiskPath& path, std::function<bool(const WatchedWrite&)> allows) {
  const fs::path socket = path.socket().replace_extension("wr");
  const UniqueFd listener = listen_unix(socket);
  path.watch_writes(socket);
  fs::remove(socket);
  connection_ = UniqueFd(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!connection_) fail_errno("accept the connection of a disk path");
  thread_ = std::jthread([fd = connection_.get(), allows = std::move(allows)] {
    for (WatchedWrite write;
         TEMP_FAILURE_RETRY(::recv(fd, &write, sizeof write, MSG_WAITALL)) == sizeof write;) {
      const char reply = allows(write) ? 1 : 0;
      ::send(fd, &reply, 1, MSG_NOSIGNAL);
    }
  });
}

WriteWatcher::~WriteWatcher() {
  ::shutdown(connection_.get(), SHUT_RDWR);
}

}  // namespace o2lab
