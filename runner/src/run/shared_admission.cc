// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/shared_admission.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/error.h"
#include "base/text/strings.h"
#include "worker/worker.h"

namespace o2lab {

namespace {

constexpr const char* kClaimsFileName = "o2lab-claims";

/// A record lock ends with its process, even if a forked worker still has the descriptor.
class ClaimsFileLock {
 public:
  explicit ClaimsFileLock(int fd) : fd_(fd) {
    while (!set(F_WRLCK))
      if (errno != EINTR) fail_errno("lock the admission of the nightly run");
  }
  ClaimsFileLock(const ClaimsFileLock&) = delete;
  ClaimsFileLock& operator=(const ClaimsFileLock&) = delete;
  ~ClaimsFileLock() { set(F_UNLCK); }

 private:
  bool set(short type) const {
    struct flock whole_file = {};
    whole_file.l_type = type;
    return ::fcntl(fd_, F_SETLKW, &whole_file) == 0;
  }
  int fd_;
};

}  // namespace

SharedClaims::SharedClaims(const HostClaims& claims) : file_(::memfd_create(kClaimsFileName, MFD_CLOEXEC)) {
  if (!file_) fail_errno("memfd_create");
  store(claims);
}

/// Only the first line counts, so that the file need not be truncated in a second call.
void SharedClaims::store(const HostClaims& claims) const {
  const std::string line = nlohmann::json(claims).dump() + "\n";
  if (::pwrite(file_.get(), line.data(), line.size(), 0) != std::ssize(line))
    fail_errno("write the admission of the nightly run");
}

void SharedClaims::update(const std::function<void(HostClaims&)>& change) const {
  const ClaimsFileLock lock(file_.get());
  ::lseek(file_.get(), 0, SEEK_SET);
  auto claims = nlohmann::json::parse(first_line(read_rest(file_))).get<HostClaims>();
  change(claims);
  store(claims);
}

std::string SharedClaims::address_of(int id) const {
  // getpid() would be wrong if /proc belongs to another PID namespace.
  return fmt::format("/proc/{}/fd/{} {}", fs::read_symlink("/proc/self").native(), file_.get(), id);
}

std::optional<OpenedClaim> open_claim(const std::string& address) {
  const std::vector<std::string> words = split_words(address);
  std::error_code ignored;
  if (words.size() != 2 ||
      !fs::read_symlink(words[0], ignored).native().starts_with(fmt::format("/memfd:{} ", kClaimsFileName)))
    return std::nullopt;
  UniqueFd file(::open(words[0].c_str(), O_RDWR | O_CLOEXEC));
  const std::optional<int> id = parse_number<int>(words[1]);
  if (!file || !id) return std::nullopt;
  return OpenedClaim{SharedClaims(std::move(file)), *id};
}

const OpenedClaim* inherited_claim() {
  static const std::optional<OpenedClaim> claim = [] {
    const char* address = std::getenv(kClaimVariable);
    std::optional<OpenedClaim> opened = open_claim(address != nullptr ? address : "");
    // A run that a script case starts must not change the claim of this process.
    ::unsetenv(kClaimVariable);
    return opened;
  }();
  return claim ? &*claim : nullptr;
}

RunningTrials SharedAdmission::sum_of(const std::vector<const Trial*>& trials) {
  RunningTrials sum{static_cast<int>(trials.size())};
  for (const Trial* trial : trials) {
    const auto [at, is_new] = resources_.try_emplace({trial->test, trial->kernel});
    try {
      if (is_new) at->second = host_.resources_of(case_with_trial_overrides(*find_case(trial->test), *trial));
    } catch (const Error&) {
      continue;  // the trial reports its invalid topology, and starts no node
    }
    sum.resources += at->second;
  }
  return sum;
}

bool SharedAdmission::admit(const std::vector<const Trial*>& running, const Trial& next) {
  const HostResources needed = sum_of({&next}).resources;
  const HostClaims::TrialRequest request{sum_of(running), needed, max_labs_, host_.is_host_busy(needed)};
  bool is_admitted = false;
  claim_.claims.update([&](HostClaims& claims) { is_admitted = claims.admit_trial(claim_.id, request); });
  return is_admitted;
}

void SharedAdmission::set_running(const std::vector<const Trial*>& running) {
  const RunningTrials sum = sum_of(running);
  claim_.claims.update([&](HostClaims& claims) { claims.set_running(claim_.id, sum); });
}

}  // namespace o2lab
