// SPDX-License-Identifier: GPL-2.0-or-later
// The exception type of o2lab, and functions that throw it. In comments, "throws ErrorKind::infra" means that
// an Error of that kind is thrown.
#pragma once

#include <fmt/format.h>

#include <stdexcept>
#include <string>
#include <utility>

namespace o2lab {

/// The kind of a failure. It determines the exit code and the verdict of a case.
enum class ErrorKind {
  input,        ///< bad usage or bad file: exit 2
  environment,  ///< the host does not meet the requirements of the run: exit 3
  timeout,      ///< a wait or a remote call passed its deadline
  node_gone,    ///< the node panicked, was reset, or its QEMU exited during a request to it
  kernel,       ///< the kernel under test reported a fault (WARN, BUG, Oops, lockdep, KASAN, hung task)
  check,        ///< an expectation of a case did not hold
  infra,        ///< the lab itself failed; retried once
};

/// The exception for every failure that o2lab reports. The text is one line that says what failed, where
/// (node, command, file) and, if the user can fix it, how.
class Error : public std::runtime_error {
 public:
  Error(ErrorKind kind, const std::string& text) : std::runtime_error(text), kind_(kind) {}
  ErrorKind kind() const { return kind_; }

 private:
  ErrorKind kind_;
};

const char* name_of(ErrorKind kind);

template <class... Args>
[[noreturn]] void fail(ErrorKind kind, fmt::format_string<Args...> text, Args&&... args) {
  throw Error(kind, fmt::format(text, std::forward<Args>(args)...));
}

/// Throws ErrorKind::infra with the message `what` and strerror(errno). Use it for system calls that are not
/// expected to fail.
[[noreturn]] void fail_errno(const std::string& what);

/// Returns the exit code of a program that an error of this kind has ended: 2 for input, 3 otherwise.
int exit_code(ErrorKind kind);

}  // namespace o2lab
