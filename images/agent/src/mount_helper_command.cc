// SPDX-License-Identifier: GPL-2.0-or-later
// The command lines of the helpers for mount(8) and umount(8).
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "mount_helper.h"

namespace o2member {

namespace {

constexpr int kWrongUse = 1;  // exit status of mount(8), also for who is not root
constexpr int kFailed = 32;

/// By option, the values that it was given.
using Options = std::map<int, std::vector<std::string>>;
constexpr int kOperands = 1;  // as getopt(3) has them

std::optional<Options> options_in(std::vector<std::string> words, const char* letters, size_t operands) {
  words.insert(words.begin(), "o2member");
  std::vector<char*> argv = argv_of(words);
  Options options;
  ::optind = 0;
  for (int letter = 0; (letter = ::getopt(static_cast<int>(words.size()), argv.data(), letters)) != -1;)
    options[letter].emplace_back(::optarg != nullptr ? ::optarg : "");
  options[kOperands].insert(options[kOperands].end(), argv.begin() + ::optind, argv.end() - 1);
  if (options.contains('?') || options.contains(':') || options[kOperands].size() != operands)
    return std::nullopt;
  return options;
}

int guarded(const std::string& called, const char* usage, bool understood,
            const std::function<int(Hand&)>& act) {
  if (!understood) {
    std::fprintf(stderr, "usage: %s %s (o2member --help)\n", called.c_str(), usage);
    return kWrongUse;
  }
  if (::geteuid() != 0) {
    std::fprintf(stderr, "%s: only root may do that\n", called.c_str());
    return kWrongUse;
  }
  // What is asked of Pacemaker holds its configuration, which is for nobody else to read.
  ::umask(077);
  // mount(8) may have been called with no PATH at all.
  const char* path = std::getenv("PATH");
  ::setenv("PATH", ((path == nullptr ? std::string("/bin") : path) + ":/usr/sbin:/usr/bin:/sbin").c_str(), 1);
  try {
    Hand hand(system_host());
    return act(hand);
  } catch (const Failure& failure) {
    std::fprintf(stderr, "%s: %s\n", called.c_str(), failure.what());
    return kFailed;
  }
}

}  // namespace

std::optional<MountRequest> mount_request(const std::vector<std::string>& arguments) {
  auto given = options_in(arguments, "-:sfnvN:o:t:", 2);
  if (!given) return std::nullopt;
  return MountRequest{.device = given->at(kOperands)[0],
                      .directory = given->at(kOperands)[1],
                      .options = split(joined((*given)['o'], ","), ","),
                      .fake = given->contains('f'),
                      .verbose = given->contains('v'),
                      .other_namespace = given->contains('N')};
}

std::optional<UmountRequest> umount_request(const std::vector<std::string>& arguments) {
  const auto given = options_in(arguments, "-:flnrvN:t:", 1);
  if (!given) return std::nullopt;
  return UmountRequest{.target = given->at(kOperands)[0],
                       .force = given->contains('f'),
                       .lazy = given->contains('l'),
                       .read_only = given->contains('r'),
                       .verbose = given->contains('v'),
                       .other_namespace = given->contains('N')};
}

int mount_command(const std::string& called, const std::vector<std::string>& arguments) {
  const auto request = mount_request(arguments);
  return guarded(called, "DEVICE DIRECTORY [-sfnv] [-N NAMESPACE] [-o OPTIONS] [-t TYPE]",
                 request.has_value(), [&](Hand& hand) {
                   hand.mount(*request);
                   return 0;
                 });
}

int umount_command(const std::string& called, const std::vector<std::string>& arguments) {
  const auto request = umount_request(arguments);
  return guarded(called, "DIRECTORY [-flnrv] [-N NAMESPACE] [-t TYPE]", request.has_value(),
                 [&](Hand& hand) { return hand.umount(*request); });
}

}  // namespace o2member
