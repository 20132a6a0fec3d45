// SPDX-License-Identifier: GPL-2.0-or-later
#include "nemesis/step_injector.h"

#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "fault/fault_check.h"

namespace o2lab {
namespace step_injector_test {

TEST(StepInjector, FaultsOfASequenceAreRowsOfTheTable) {
  for (int index = 0; index <= static_cast<int>(model::Verb::use_region); ++index) {
    const model::Action action{.verb = static_cast<model::Verb>(index)};
    const model::VerbInfo& verb = info_of(action.verb);
    const std::optional<FaultRequest> request = fault_request_of(action, 1);
    ASSERT_EQ(request.has_value(), action.verb < model::Verb::start) << verb.name;
    if (!request) continue;
    const FaultKind& kind = check_fault_options(*request);
    for (const std::string& option : split_words(fmt::format("{} {}", verb.required, verb.optional)))
      EXPECT_TRUE(option == "PEERS" || kind.takes(option)) << verb.name << " " << option;
  }
}

}  // namespace step_injector_test
}  // namespace o2lab
