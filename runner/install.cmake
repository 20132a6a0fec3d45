# SPDX-License-Identifier: GPL-2.0-or-later
# What `cmake --install` puts below PREFIX: the program with its two modules, what it builds nodes of, and the headers for cases of
# one's own.
install(TARGETS o2lab o2lab_filter o2lab_qemu_clock RUNTIME DESTINATION lib/o2lab LIBRARY DESTINATION lib/o2lab)
install(CODE [[
  set(bin "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/bin")
  file(MAKE_DIRECTORY "${bin}")
  file(CREATE_LINK ../lib/o2lab/o2lab "${bin}/o2lab" SYMBOLIC)
]])
install(DIRECTORY ${CHECKOUT}/kernel-config ${CHECKOUT}/images ${CHECKOUT}/cases DESTINATION share/o2lab USE_SOURCE_PERMISSIONS
        PATTERN ".shellcheckrc" EXCLUDE)
install(DIRECTORY ${CHECKOUT}/lab DESTINATION share/o2lab FILES_MATCHING PATTERN "*.toml" PATTERN "steps.bash" PATTERN "lab/README.md" PATTERN glossary.md PATTERN try.md
        PATTERN nightly EXCLUDE PATTERN container EXCLUDE)
install(DIRECTORY src ${FORWARDERS} DESTINATION share/o2lab/runner FILES_MATCHING PATTERN "*.h" PATTERN "*_for_test.h" EXCLUDE
        PATTERN precompiled.h EXCLUDE)
