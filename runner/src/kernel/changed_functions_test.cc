// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/changed_functions.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"

namespace o2lab::changed_functions_test {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr const char* kSource = R"(
#line 100
#define FLAGS 1
#define TIMEOUT 100
#define log() print(__LINE__)
struct resource { long owner, state, count; };
void print(int), lock(struct resource *), unlock(struct resource *), send(int), wait(int);
void __attribute__((cold)) report(int);
static inline __attribute__((always_inline)) void grant(struct resource *r) { r->count++; }
static __attribute__((noinline)) int lookup(struct resource *r, int unused)
{
	if (r->owner == 7) {
		report(1);
		return -1;
	}
	log();
	return 0;
}
int acquire(struct resource *r) { lock(r); int ret = lookup(r, 5); unlock(r); return ret; }
void convert(struct resource *r) { lock(r); grant(r); unlock(r); log(); }
void purge(struct resource *r) { send(FLAGS); r->state = 0; log(); }
void idle(void) { wait(TIMEOUT); }
)";

class ChangedFunctionsTest : public testing::Test {
 protected:
  fs::path compile(const std::string& kernel, const std::string& module, const std::string& source) {
    fs::path dir = dir_.path() / kernel, file = dir / "modules" / module;
    fs::create_directories(file.parent_path());
    write_file(dir / "module.c", source);
    const ProgramResult result =
        run_program({"gcc", "-O2", "-fno-pie", "-mcmodel=kernel", "-c", "-o", file, dir / "module.c"},
                    Deadline::in_host_time(1min));
    EXPECT_TRUE(result.status.ok()) << result.out;
    return dir;
  }
  ChangedFunctions after_replacing(const std::string& old_text, const std::string& new_text) {
    std::string source = kSource;
    source.replace(source.find(old_text), old_text.size(), new_text);
    return find_changed_functions(compile("base", "fs/dlm/dlm.ko", kSource),
                                  compile("patched", "fs/dlm/dlm.ko", source));
  }

  const TemporaryDir dir_{fs::temp_directory_path()};
};

TEST_F(ChangedFunctionsTest, CopiesOfTheCompilerHaveTheNameOfTheSource) {
  const ChangedFunctions found = after_replacing("report(1)", "report(2)");
  EXPECT_THAT(found.changed, ElementsAre("lookup"));
  EXPECT_THAT(found.callers, ElementsAre("acquire"));
}

TEST_F(ChangedFunctionsTest, RemovedCodeCountsButMovedLinesAndAddressesDoNot) {
  EXPECT_THAT(after_replacing("lock(r); int ret", "\n\n\nint ret").all(), ElementsAre("acquire"));
}

TEST_F(ChangedFunctionsTest, InlinedFunctionCountsAsItsCaller) {
  EXPECT_THAT(after_replacing("count++", "count--").all(), ElementsAre("convert"));
}

TEST_F(ChangedFunctionsTest, MacroCountsAsItsUsers) {
  EXPECT_THAT(after_replacing("FLAGS 1", "FLAGS 2\n").all(), ElementsAre("purge"));
  EXPECT_THAT(after_replacing("TIMEOUT 100", "TIMEOUT 200").all(), ElementsAre("idle"));
}

TEST_F(ChangedFunctionsTest, AnotherFieldCounts) {
  EXPECT_THAT(after_replacing("r->state = 0", "r->count = 0").all(), ElementsAre("purge"));
}

TEST_F(ChangedFunctionsTest, RenamedFunctionIsChangedAndRemoved) {
  const ChangedFunctions found = after_replacing("void idle", "void rest");
  EXPECT_THAT(found.changed, ElementsAre("rest"));
  EXPECT_THAT(found.removed, ElementsAre("idle"));
}

TEST_F(ChangedFunctionsTest, EquivalentSourceIsNoChange) {
  EXPECT_THAT(after_replacing("r->owner == 7", "7 == r->owner").all(), IsEmpty());
}

TEST_F(ChangedFunctionsTest, CallersInOtherClusterModulesCountUpToTheLimit) {
  std::string callers = "void idle(void);";
  for (int i = 0; i < 50; ++i) callers += fmt::format("int user{0}(void) {{ idle(); return {0}; }}", i);
  for (const char* kernel : {"base", "patched"}) {
    compile(kernel, "fs/gfs2/gfs2.ko", callers);
    compile(kernel, "extra/o2probe.ko", "void idle(void); void probe(void) { idle(); }");
  }
  const ChangedFunctions found = after_replacing("wait(TIMEOUT)", "send(0)");
  EXPECT_THAT(found.changed, ElementsAre("idle"));
  EXPECT_THAT(found.all(), SizeIs(ChangedFunctions::kMaxCount));
  EXPECT_EQ(found.omitted_count, 3U);
}

TEST_F(ChangedFunctionsTest, FewCallersAreFollowedByTheirCallers) {
  std::string chain = "void idle(void);\n#define level0 idle\n";
  for (int i = 1; i < 10; ++i)
    chain += fmt::format("__attribute__((noipa)) int level{0}(void) {{ level{1}(); return {0}; }}", i, i - 1);
  for (const char* kernel : {"base", "patched"}) compile(kernel, "fs/gfs2/gfs2.ko", chain);
  EXPECT_THAT(after_replacing("wait(TIMEOUT)", "send(0)").callers,
              ElementsAre("level1", "level2", "level3", "level4", "level5", "level6", "level7"));
}

TEST_F(ChangedFunctionsTest, BaseMustHaveTheCompiledModules) {
  const fs::path base = compile("base", "fs/ocfs2/ocfs2.ko", ""),
                 patched = compile("patched", "fs/ocfs2/ocfs2.ko", "");
  EXPECT_TRUE(has_comparable_modules(base, patched));
  compile("patched", "fs/dlm/dlm.ko", "");
  EXPECT_FALSE(has_comparable_modules(base, patched));
  write_file(patched / "modules/fs/dlm/dlm.ko", "no module");
  EXPECT_THROW(find_changed_functions(base, patched), Error);
}

}  // namespace o2lab::changed_functions_test
