// SPDX-License-Identifier: GPL-2.0-or-later
// `make test` kills a hung test program with SIGABRT. With --gtest_brief the output does not name the running
// test, so this handler prints it.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <cstring>

namespace o2lab {
namespace abort_test {

void print_line(const char* text) {
  [[maybe_unused]] const ssize_t n = ::write(STDERR_FILENO, text, std::strlen(text));
}

void on_abort(int) {
  const testing::TestInfo* test = testing::UnitTest::GetInstance()->current_test_info();
  print_line("\nSIGABRT in test ");
  print_line(test != nullptr ? test->test_suite_name() : "(none)");
  print_line(".");
  print_line(test != nullptr ? test->name() : "");
  print_line("\n");
  // SA_RESETHAND restored the default action, so this aborts the process.
  ::raise(SIGABRT);
}

TEST(AbortDeathTest, NamesTheTestThatRan) {
  EXPECT_DEATH(::raise(SIGABRT), "SIGABRT in test AbortDeathTest.NamesTheTestThatRan");
}

[[maybe_unused]] const bool installed = [] {
  struct sigaction action {};
  action.sa_handler = on_abort;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
  sigemptyset(&action.sa_mask);
  return ::sigaction(SIGABRT, &action, nullptr) == 0;
}();

}  // namespace abort_test
}  // namespace o2lab
