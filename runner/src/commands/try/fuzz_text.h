// SPDX-License-Identifier: GPL-2.0-or-later
// The fuzzer's part of the summary of `o2lab try`. `subject` is "the patch" or "the series".
#pragma once

#include "commands/try/patch_fuzz_result.h"
#include "commands/try/summary_text.h"

namespace o2lab {

/// Writes the verdict if the fuzzer decides it. Returns the finding that the verdict names, or null.
const PatchFuzzFinding* write_fuzz_verdict(SummaryText& out, const PatchFuzzResult& result,
                                           const char* subject);
/// Writes what the fuzzer has run and skipped, and lists its findings other than `in_verdict`.
void write_fuzz_summary(SummaryText& out, const PatchFuzzResult& result, const char* subject,
                        const PatchFuzzFinding* in_verdict);

}  // namespace o2lab
