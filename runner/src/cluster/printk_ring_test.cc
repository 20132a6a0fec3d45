// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/printk_ring.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/fd.h"

namespace o2lab::printk_ring_test {

using testing::ElementsAre;
using testing::IsEmpty;

const std::string kInfo = R"(OSRELEASE=6.1.0
SYMBOL(prb)=ffffffff80001000
NUMBER(phys_base)=-4096
SIZE(prb_desc)=24
SIZE(printk_info)=16
OFFSET(printk_ringbuffer.desc_ring)=0
OFFSET(printk_ringbuffer.text_data_ring)=32
OFFSET(prb_desc_ring.count_bits)=0
OFFSET(prb_desc_ring.descs)=8
OFFSET(prb_desc_ring.infos)=16
OFFSET(prb_desc_ring.head_id)=24
OFFSET(prb_desc.state_var)=0
OFFSET(prb_desc.text_blk_lpos)=8
OFFSET(prb_data_blk_lpos.begin)=0
OFFSET(prb_data_blk_lpos.next)=8
OFFSET(prb_data_ring.size_bits)=0
OFFSET(prb_data_ring.data)=8
OFFSET(printk_info.ts_nsec)=0
OFFSET(printk_info.text_len)=8
)";

/// A log with 8 descriptors and 128 bytes of text, in which the third record wraps around.
class PrintkTail : public testing::Test {
 protected:
  static constexpr uint64_t kBase = 0xffffffff80001000, kDescs = 256, kInfos = 512, kTexts = 1024,
                            kNewest = 5001;

  PrintkTail() {
    EXPECT_EQ(::ftruncate(ram_.get(), 1 << 20), 0);
    put_text(8192, kInfo);
    put(0, {kBase + 8, 3, kBase + kDescs, kBase + kInfos, kNewest, 7, kBase + kTexts});
    add(kNewest - 3, 1, 88, 104, 88, "old");
    add(kNewest - 2, 20, 104, 120, 104, "a\nb");
    add(kNewest - 1, 21, 120, 144, 0, "wrapped");
    add(kNewest, 22, 144, 160, 16, "last");
  }
  void put_text(uint64_t at, std::string_view text) {
    EXPECT_EQ(::pwrite(ram_.get(), text.data(), text.size(), static_cast<off_t>(at)), std::ssize(text));
  }
  void put(uint64_t at, const std::vector<uint64_t>& words) {
    put_text(at, {reinterpret_cast<const char*>(words.data()), 8 * words.size()});
  }
  void add(uint64_t id, uint64_t seconds, uint64_t begin, uint64_t next, uint64_t stored_at,
           const std::string& text) {
    put(kDescs + id % 8 * 24, {id | 2ULL << 62, begin, next});
    put(kInfos + id % 8 * 16, {seconds * 1'000'000'000, text.size()});
    put(kTexts + stored_at, {id});
    put_text(kTexts + stored_at + 8, text);
  }
  std::vector<std::string> tail() const { return read_printk_tail(ram_.get()); }

  const UniqueFd ram_{::memfd_create("ram", MFD_CLOEXEC)};
};

TEST_F(PrintkTail, HasTheRecentRecordsAndNoOtherText) {
  put_text(kTexts + 40, "*** ocfs2 is very sorry");
  EXPECT_THAT(tail(), ElementsAre("[   20.000000] a", "[   20.000000] b", "[   21.000000] wrapped",
                                  "[   22.000000] last"));
}

TEST_F(PrintkTail, OmitsUnfinishedAndOverwrittenRecords) {
  put(kDescs + kNewest % 8 * 24, {kNewest});
  put(kTexts + 104, {kNewest + 1});
  EXPECT_THAT(tail(), ElementsAre("[   21.000000] wrapped"));
}

TEST_F(PrintkTail, IsEmptyIfTheMemoryHasTwoKernels) {
  put_text(65536, kInfo + "KERNELOFFSET=1\n");
  EXPECT_THAT(tail(), IsEmpty());
}

TEST_F(PrintkTail, IsEmptyIfAPointerIsDamaged) {
  put(16, {kBase + (1 << 20)});
  EXPECT_THAT(tail(), IsEmpty());
}

TEST_F(PrintkTail, PrintedLinesAreNotRepeated) {
  EXPECT_THAT(lines_not_printed(tail(), {"[    2.000000] last", "[   21.000000][  T7] wrapped"}),
              ElementsAre("[   22.000000] last"));
  EXPECT_THAT(lines_not_printed(tail(), {"last"}), IsEmpty());
  EXPECT_EQ(lines_not_printed(tail(), {}), tail());
}

}  // namespace o2lab::printk_ring_test
