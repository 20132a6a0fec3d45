// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/plain_qemu.h"

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

std::vector<std::string> minimal_qemu_command(const QemuMachineConfig& machine) {
  const bool kvm = machine.accel == Accel::kvm;
  return {"qemu-system-x86_64",
          "-machine",
          "q35,usb=off",
          "-accel",
          kvm ? "kvm" : "tcg",
          "-cpu",
          kvm ? "host" : "max",
          "-m",
          std::to_string(machine.memory_bytes >> 20),
          "-smp",
          std::to_string(machine.vcpus),
          "-nodefaults",
          "-no-user-config",
          "-display",
          "none"};
}

StandaloneQemu::StandaloneQemu(std::string name, std::vector<std::string> command,
                               const fs::path& runtime_dir, const StopFd& stop,
                               std::function<bool(const std::string&)> is_expected_line)
    : name_(std::move(name)),
      qemu_output_file_(runtime_dir / (name_ + ".messages")),
      interrupt_guard_(wait_hub_.add_interrupt([&stop]() -> std::optional<Error> {
        if (stop.raised()) return Error(ErrorKind::infra, "interrupted");
        return std::nullopt;
      })) {
  LineSource::Options options;
  options.socket = runtime_dir / (name_ + ".console");
  options.on_line = [this, is_expected_line = std::move(is_expected_line)](const StampedLine& line) {
    {
      const std::lock_guard lock(mutex_);
      if (!line.text.empty()) last_console_line_ = line.text;
      if (!expected_line_time_ && is_expected_line(line.text)) expected_line_time_ = line.at;
    }
    wait_hub_.notify();
  };
  options.on_end = [this] {
    {
      const std::lock_guard lock(mutex_);
      console_closed_ = true;
    }
    wait_hub_.notify();
  };
  for (const std::string& word :
       {std::string("-chardev"), "socket,id=console,path=" + options.socket.native(), std::string("-serial"),
        std::string("chardev:console")})
    command.push_back(word);
  console_.emplace(console_reader_loop_, std::move(options));
  start_time_ = Clock::now();
  qemu_.emplace(Process::start({.argv = std::move(command), .env = {}, .out = qemu_output_file_}));
}

TimePoint StandaloneQemu::wait_for_expected_console_line(Duration limit) {
  wait_hub_.wait(name_ + " to be up", Deadline::in(limit), [this] {
    const std::lock_guard lock(mutex_);
    if (console_closed_ && !expected_line_time_)
      fail(ErrorKind::infra,
           "{}: QEMU exited before the guest had booted; last console line: {}; QEMU's output: {}", name_,
           last_console_line_, read_file_or_empty(qemu_output_file_));
    return PredicateResult{expected_line_time_.has_value(), last_console_line_};
  });
  const std::lock_guard lock(mutex_);
  return *expected_line_time_;
}

std::string baseline_kernel_cmdline(const std::string& node_cmdline) {
  std::string out;
  for (const std::string& word : split_words(node_cmdline)) {
    const auto begins = [&](const char* prefix) { return word.starts_with(prefix); };
    if (word == "ro" || begins("root=") || begins("rootfstype=") || begins("init=") || begins("o2lab."))
      continue;
    out += (out.empty() ? "" : " ") + word;
  }
  return out;
}

Duration time_baseline_boot(const BaselineBootSpec& spec, const StopFd& stop) {
  std::vector<std::string> command = minimal_qemu_command(spec.machine);
  for (const std::string& word : {std::string("-bios"), std::string("/usr/share/qemu/qboot.rom"),
                                  std::string("-kernel"), spec.kernel.native(), std::string("-initrd"),
                                  spec.initrd.native(), std::string("-append"), spec.cmdline})
    command.push_back(word);
  StandaloneQemu qemu("bare", std::move(command), spec.machine.runtime_dir, stop,
                      [](const std::string& line) { return contains(line, "o2lab: bare init"); });
  return qemu.wait_for_expected_console_line(60s) - qemu.start_time();
}

}  // namespace o2lab
