// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/dlm_capture.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "net/messages_for_test.h"
#include "net/pcapng.h"

namespace o2lab::dlm_capture_test {

using testing::ElementsAre;

constexpr size_t kInner = 24;

/// A REQUEST of node 2 for the lock "abc" in the mode EX, with the sequence number 7.
std::string request() {
  std::string out(kInner + 88, '\0');
  out += "abc";
  for (const size_t header : {size_t{0}, kInner}) {
    out[header] = 2;
    out[header + 2] = 3;
    out[header + 8] = 2;
    out[header + 12] = static_cast<char>(out.size() - header);
  }
  out[4] = 7;
  out[14] = 3;
  out[16] = out[kInner + 14] = out[kInner + 16] = 1;
  out[kInner + 28] = 9;
  out[kInner + 72] = 5;
  return out;
}

/// Returns the packets and errors in segments of node 2, which are given with their sequence numbers.
std::vector<std::string> read_segments(const std::vector<std::pair<uint32_t, std::string>>& segments) {
  const TemporaryDir dir(fs::temp_directory_path());
  {
    PcapngWriter writer(dir.path() / "capture");
    const uint32_t interface = writer.add_interface("node2");
    for (const auto& [sequence, payload] : segments)
      writer.add_frame(interface, 1, frame_between(2, 1, sequence, payload, kDlmPort));
  }
  std::vector<std::string> out;
  read_dlm_capture(dir.path() / "capture", [&](const DlmWireEvent& event) {
    out.push_back(event.error.empty() ? event.packet.text() : event.error.substr(0, event.error.find('\n')));
  });
  return out;
}

constexpr const char* kRequestText = "REQUEST seq=7 lkid=9 abc requested=EX";

TEST(DlmCapture, StartsWithinAPacketAndReadsARepeatedSegmentOnce) {
  const std::string tail = request().substr(30);
  const auto next = static_cast<uint32_t>(100 + tail.size());
  EXPECT_THAT(read_segments({{100, tail}, {next, request()}, {next, request()}}), ElementsAre(kRequestText));
}

TEST(DlmCapture, NamesWhatIsMalformedAndGoesOn) {
  const std::tuple<size_t, char, const char*> changes[] = {
      {2, 4, "its header is invalid"},
      {0, 9, "its version is unknown"},
      {kInner + 8, 3, "it names another node as its sender"},
      {kInner + 12, 88, "its two headers disagree about the length"},
      {16, 2, "its two headers disagree about the command"},
      {kInner + 16, 15, "it is too short or has an unknown type"},
      {kInner + 72, 6, "its lock mode is invalid"}};
  for (const auto& [offset, value, error] : changes) {
    std::string bad = request();
    bad[offset] = value;
    const std::vector<std::string> seen = read_segments({{100, request() + bad + request()}});
    ASSERT_GE(seen.size(), 3U) << error;
    EXPECT_EQ(seen[1], error);
    EXPECT_EQ(seen.back(), kRequestText) << error;
  }
}

}  // namespace o2lab::dlm_capture_test
