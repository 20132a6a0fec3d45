# SPDX-License-Identifier: GPL-2.0-or-later
# The library that makes QEMU use the lab clock. QEMU preloads it from the directory of the o2lab program.
# This file is included before the sanitizers are enabled, because QEMU is built without them.
add_library(o2lab_qemu_clock MODULE qemu_clock.c guest_tsc.c kvm_clock.c kvm_vcpu.c single_thread.c unread_messages.c)
target_include_directories(o2lab_qemu_clock PRIVATE . ../src)
target_link_libraries(o2lab_qemu_clock PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(o2lab_qemu_clock PROPERTIES PREFIX "" OUTPUT_NAME qemu-o2lab-clock LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
