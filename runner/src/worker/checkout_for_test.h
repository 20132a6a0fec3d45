// SPDX-License-Identifier: GPL-2.0-or-later
// A checkout for unit tests that need a LabContext.
#pragma once

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "worker/run_options.h"

namespace o2lab {

/// A checkout with dummy files instead of a kernel and an image.
class DummyCheckout {
 public:
  DummyCheckout() {
    for (const char* file : {"build/kernel/stock/vmlinux", "build/kernel/stock/modules.erofs",
                             "build/kernel/stock/release", "build/image/default/root.erofs"})
      put(file, "x");
    put("build/kernel/stock/build.json", "{}");
    put("build/image/default/image.json", "{}");
    options_.repository = dir_.path();
    options_.results_dir = dir_.path() / "results";
    options_.flavour = "stock";
    options_.accel = Accel::tcg;
    options_.clock = ClockSpeed();
    options_.naive_disk = true;  // needs no nbdkit and creates no checkpoint
    options_.seed = 7;
  }
  RunOptions& options() { return options_; }
  void put(const std::string& name, const std::string& text) const {
    fs::create_directories((dir_.path() / name).parent_path());
    write_file(dir_.path() / name, text);
  }

 private:
  const TemporaryDir dir_{testing::TempDir()};
  RunOptions options_;
};

}  // namespace o2lab
