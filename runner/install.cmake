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
install(FILES ${CHECKOUT}/README.md DESTINATION share/o2lab)
install(DIRECTORY ${CHECKOUT}/LICENSES DESTINATION share/o2lab)
install(DIRECTORY ${CHECKOUT}/lab DESTINATION share/o2lab FILES_MATCHING PATTERN "*.toml" PATTERN "*.bash" PATTERN "*.md" PATTERN "*.svg"
        PATTERN nightly EXCLUDE PATTERN container EXCLUDE)
install(FILES ${CHECKOUT}/lab/nightly/configurations ${CHECKOUT}/lab/nightly/release DESTINATION share/o2lab/lab/nightly)
install(FILES ${CHECKOUT}/lab/ci/pull-request ${CHECKOUT}/lab/ci/schedule ${CHECKOUT}/lab/ci/github.yml ${CHECKOUT}/lab/ci/gitlab.yml
        DESTINATION share/o2lab/lab/ci)
install(FILES public_headers DESTINATION share/o2lab/runner)
# The units of a checkout, with the paths of the installed program.
install(CODE "set(units \"${CHECKOUT}/lab/nightly\")")
install(CODE [[
  foreach(unit o2lab-nightly.service o2lab-nightly-begin.service o2lab-nightly-begin.timer)
    file(READ "${units}/${unit}" text)
    string(REPLACE "/srv/o2lab/lab/nightly/o2lab-nightly" "${CMAKE_INSTALL_PREFIX}/bin/o2lab nightly" text "${text}")
    string(REPLACE "WorkingDirectory=/srv/o2lab" "WorkingDirectory=~" text "${text}")
    string(REPLACE "/srv/o2lab" "${CMAKE_INSTALL_PREFIX}/share/o2lab" text "${text}")
    file(WRITE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/${unit}" "${text}")
  endforeach()
]])
install(DIRECTORY src ${FORWARDERS} DESTINATION share/o2lab/runner FILES_MATCHING PATTERN "*.h" PATTERN "*_for_test.h" EXCLUDE
        PATTERN precompiled.h EXCLUDE)
# The installed program generates these files, because some of its defaults differ from those in a checkout. It gets a cache and a
# state directory in the build tree, so that installing leaves the home directory alone.
install(CODE "set(scratch \"${CMAKE_BINARY_DIR}/install-scratch\")")
install(CODE [[
  set(prefix "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}")
  function(generate option directory name)
    file(MAKE_DIRECTORY "${prefix}/share/${directory}" "${scratch}")
    execute_process(COMMAND ${CMAKE_COMMAND} -E env --unset=O2LAB_ROOT "XDG_CACHE_HOME=${scratch}" "XDG_STATE_HOME=${scratch}"
                            "${prefix}/lib/o2lab/o2lab" help ${option}
                    WORKING_DIRECTORY "${scratch}" OUTPUT_FILE "${prefix}/share/${directory}/${name}" COMMAND_ERROR_IS_FATAL ANY)
    file(REMOVE_RECURSE "${scratch}")
  endfunction()
  generate(--man man/man1 o2lab.1)
  generate(--bash-completion bash-completion/completions o2lab)
]])
