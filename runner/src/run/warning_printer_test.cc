// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/warning_printer.h"

#include <gtest/gtest.h>

namespace o2lab::warning_printer_test {

TEST(WarningPrinter, PrintsAWarningOncePerCaseAndKernel) {
  WarningPrinter printer;
  const auto printed_for = [&](const char* name, const char* kernel, const char* warning) {
    CaseResult result;
    result.suite = "A";
    result.name = name;
    result.flavour = kernel;
    result.warnings.push_back({warning});
    testing::internal::CaptureStderr();
    printer.print_new(result);
    return testing::internal::GetCapturedStderr();
  };
  EXPECT_EQ(printed_for("B", "debian", "refused"), "o2lab: warning: A.B: refused\n");
  EXPECT_EQ(printed_for("B", "debian", "refused"), "");
  EXPECT_EQ(printed_for("B", "debian", "stopped"), "o2lab: warning: A.B: stopped\n");
  EXPECT_EQ(printed_for("B", "stock", "refused"), "o2lab: warning: A.B: refused\n");
  EXPECT_EQ(printed_for("C", "debian", "refused"), "o2lab: warning: A.C: refused\n");
}

}  // namespace o2lab::warning_printer_test
