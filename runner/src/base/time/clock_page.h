// SPDX-License-Identifier: GPL-2.0-or-later
// The lab clock: the virtual time that all processes of a lab share. Its state is a block of memory, which
// the runner, every QEMU and every nbdkit map from the same file. This header is both C and C++.
//
// Cluster tests mostly wait for timeouts, so the clock saves host time by skipping through idle periods.
//
// Participants. The runner is participant 0, and each node has its node number. (nbdkit does not change
// the time.) Every participant reports whether it is busy, and the next lab time that it waits for: its
// deadline.
//
// Speed. While any participant is busy, lab time runs at the busy speed. That is normally the host's speed,
// and less while the host cannot give the nodes enough CPU time. When all participants are idle, the clock
// fast-forwards at the idle speed to the earliest deadline, and then returns to the busy speed. A
// fast-forward starts only after a grace period since the last message between processes, because the
// receiver is not marked busy until the message arrives. If both speeds are equal, the rate is constant.
//
//   lab time |                  ___---   busy speed
//   deadline |............___---
//            |           /
//            |          /                idle speed (fast-forward)
//            |    ___---
//            |_---                       busy speed
//            +---------+---------------- host time
//                      last message + grace period
//
// Time map. No process makes the clock tick. A reader computes lab time from host time with the current time
// map, the piecewise linear function shown above. A participant that changes the state publishes a new map,
// which continues from the old one. Reading and publishing are lock-free, because a QEMU can be killed or
// stopped at any instruction.
//
// Sleeping. A sleeper converts its deadline to a host timeout, which a new map can make too long. The main
// loop of each QEMU therefore records when it will wake, and the process that changes the map wakes it
// through a pipe. Other threads poll: see o2lab_clock_poll_interval().
#pragma once

#include <stdint.h>

// Environment variables for QEMU (runner/qemu-clock/): the path of the clock file, and the node number.
#define O2LAB_CLOCK_FILE "O2LAB_CLOCK_FILE"
#define O2LAB_CLOCK_NODE "O2LAB_CLOCK_NODE"
/// The frequency of the TSC. It is set only for a KVM node that skips idle time.
#define O2LAB_CLOCK_KVM_KHZ "O2LAB_CLOCK_KVM_KHZ"

/// The speed of the host's clock. Speeds are fixed-point numbers with 16 fractional bits.
#define O2LAB_CLOCK_HOST_SPEED (INT64_C(1) << 16)

enum {
  O2LAB_CLOCK_RUNNER = 0,  ///< participant number of the runner; a node uses its node number
  O2LAB_CLOCK_GUEST = 32,  ///< plus a node number: the participant for the timers of a KVM guest
  O2LAB_CLOCK_MAX_PARTICIPANTS = 64,
  /// A new map starts slightly in the future, so that readers of the old map never see time go backwards.
  O2LAB_CLOCK_LEAD_NS = 5000,
  O2LAB_CLOCK_MAX_LAGS = 8192,
};

/// A piecewise linear function from host time to lab time. All times are in ns since the clock's origin.
struct o2lab_time_map {
  int64_t host, lab;     ///< starting point of the map, in host time and in lab time
  int64_t busy_speed;    ///< lab time per host time outside the fast-forward; O2LAB_CLOCK_HOST_SPEED means 1
  int64_t ff_from_host;  ///< host time at which the fast-forward starts; INT64_MAX: no fast-forward
  int64_t ff_until_lab;  ///< lab time at which the fast-forward ends
  int64_t idle_speed;    ///< lab time per host time during the fast-forward; O2LAB_CLOCK_HOST_SPEED means 1
};

/// A period of lab time in which a node waited for the host.
struct o2lab_lag {
  int64_t end, length;  ///< `end` is the lab's CLOCK_MONOTONIC
};

/// The content of the shared page. Times are in ns since `origin` unless stated otherwise.
struct o2lab_clock {
  int64_t origin;       ///< the host's CLOCK_MONOTONIC in ns when the lab clock was created
  int64_t wall_offset;  ///< CLOCK_REALTIME minus CLOCK_MONOTONIC in ns, the same for host and lab
  int64_t tsc_khz;      ///< frequency of the guests' TSC; 0: the guests read the host's TSC
  /// lab time per host time for the next time map; O2LAB_CLOCK_HOST_SPEED means 1
  int64_t busy_speed, idle_speed;
  int64_t last_send;   ///< host time at which a participant last sent a message
  int64_t send_grace;  ///< host ns after last_send during which the clock must not fast-forward
  uint64_t busy_mask;  ///< bit N is set while node N (the runner for N = 0) has work to do
  /// The lab time that each participant waits for. 0 means no deadline. 1 means that the participant has work
  /// to do now; as a time in the past, it prevents any fast-forward.
  int64_t deadline[O2LAB_CLOCK_MAX_PARTICIPANTS];
  /// Storage for the time maps, with two slots per participating process. A process writes a new map into a
  /// slot that is not in use, so the current map stays intact if the process is killed halfway.
  struct o2lab_time_map maps[O2LAB_CLOCK_MAX_PARTICIPANTS][2];
  /// identifies the entry of `maps` that is in use: generation << 8 | participant << 1 | slot
  uint64_t current;
  /// The host time at which each node's sleeping main loop will wake by itself; 0: the loop is not asleep.
  int64_t wake_time[O2LAB_CLOCK_MAX_PARTICIPANTS];
  uint64_t attached_mask;      ///< a new QEMU of node N sets bit N, and the runner clears it
  char error[160];             ///< why a QEMU could not follow the clock and has exited; normally empty
  int64_t injected_delay_end;  ///< the lab's CLOCK_MONOTONIC when a fault last released a node or a request
  uint64_t lag_count;
  struct o2lab_lag lags[O2LAB_CLOCK_MAX_LAGS];  ///< a ring buffer
};

/// Returns the host's CLOCK_MONOTONIC in ns.
typedef int64_t (*o2lab_host_ns)(void);

static inline int64_t o2lab_clock_get(const int64_t* value) {
  return __atomic_load_n(value, __ATOMIC_SEQ_CST);
}

static inline void o2lab_clock_set(int64_t* value, int64_t to) {
  __atomic_store_n(value, to, __ATOMIC_SEQ_CST);
}

static inline int64_t o2lab_clamp(int64_t value, int64_t min, int64_t max) {
  return value < min ? min : value > max ? max : value;
}

/// Returns ns * numerator / denominator, without overflowing for large values of `ns`.
static inline int64_t o2lab_scale(int64_t ns, int64_t numerator, int64_t denominator) {
  return ns / denominator * numerator + ns % denominator * numerator / denominator;
}

/// Returns the lab time at which the fast-forward starts, or INT64_MAX if the map has none.
static inline int64_t o2lab_fast_forward_start(const struct o2lab_time_map* map) {
  if (map->ff_from_host == INT64_MAX) return INT64_MAX;
  const int64_t at =
      map->lab + o2lab_scale(map->ff_from_host - map->host, map->busy_speed, O2LAB_CLOCK_HOST_SPEED);
  return at < map->ff_until_lab ? at : INT64_MAX;
}

/// Returns the host ns that a fast-forward needs from the lab time `ff_start` to the lab time `lab`.
static inline int64_t o2lab_fast_forward_duration(const struct o2lab_time_map* map, int64_t ff_start,
                                                  int64_t lab) {
  return o2lab_scale(lab - ff_start, O2LAB_CLOCK_HOST_SPEED, map->idle_speed);
}

/// Converts a host time to lab time. Both are in ns since the clock's origin.
static inline int64_t o2lab_host_to_lab(const struct o2lab_time_map* map, int64_t host) {
  const int64_t ff_start = o2lab_fast_forward_start(map);
  if (ff_start == INT64_MAX || host <= map->ff_from_host)
    return map->lab + o2lab_scale(host - map->host, map->busy_speed, O2LAB_CLOCK_HOST_SPEED);
  const int64_t lab =
      ff_start + o2lab_scale(host - map->ff_from_host, map->idle_speed, O2LAB_CLOCK_HOST_SPEED);
  if (lab <= map->ff_until_lab) return lab;
  const int64_t ff_end_host =
      map->ff_from_host + o2lab_fast_forward_duration(map, ff_start, map->ff_until_lab);
  return map->ff_until_lab + o2lab_scale(host - ff_end_host, map->busy_speed, O2LAB_CLOCK_HOST_SPEED);
}

/// Converts a lab time to host time. Both are in ns since the clock's origin.
static inline int64_t o2lab_lab_to_host(const struct o2lab_time_map* map, int64_t lab) {
  const int64_t ff_start = o2lab_fast_forward_start(map);
  if (lab <= ff_start)
    return map->host + o2lab_scale(lab - map->lab, O2LAB_CLOCK_HOST_SPEED, map->busy_speed);
  if (lab <= map->ff_until_lab) return map->ff_from_host + o2lab_fast_forward_duration(map, ff_start, lab);
  return map->ff_from_host + o2lab_fast_forward_duration(map, ff_start, map->ff_until_lab) +
         o2lab_scale(lab - map->ff_until_lab, O2LAB_CLOCK_HOST_SPEED, map->busy_speed);
}

/// Copies the current time map to `out`, and retries if a new map is published meanwhile (like a seqlock
/// reader). Returns the value of `clock->current` that belongs to the copy.
static inline uint64_t o2lab_clock_read_map(const struct o2lab_clock* clock, struct o2lab_time_map* out) {
  for (;;) {
    const uint64_t current = __atomic_load_n(&clock->current, __ATOMIC_SEQ_CST);
    const struct o2lab_time_map* from =
        &clock->maps[current >> 1 & (O2LAB_CLOCK_MAX_PARTICIPANTS - 1)][current & 1];
    out->host = o2lab_clock_get(&from->host);
    out->lab = o2lab_clock_get(&from->lab);
    out->busy_speed = o2lab_clock_get(&from->busy_speed);
    out->ff_from_host = o2lab_clock_get(&from->ff_from_host);
    out->ff_until_lab = o2lab_clock_get(&from->ff_until_lab);
    out->idle_speed = o2lab_clock_get(&from->idle_speed);
    if (current == __atomic_load_n(&clock->current, __ATOMIC_SEQ_CST)) return current;
  }
}

/// Returns the lab's CLOCK_MONOTONIC in ns.
static inline int64_t o2lab_clock_now(const struct o2lab_clock* clock, o2lab_host_ns host_ns) {
  struct o2lab_time_map map;
  o2lab_clock_read_map(clock, &map);
  return clock->origin + o2lab_host_to_lab(&map, host_ns() - clock->origin);
}

/// Makes `map` the current time map, provided that `clock->current` still equals `current`. Returns 0 if
/// another map was published first.
static inline int o2lab_clock_publish_map(struct o2lab_clock* clock, int participant, uint64_t current,
                                          const struct o2lab_time_map* map) {
  const uint64_t own = (uint64_t)participant << 1;
  const uint64_t slot = (current & 0xff) == own ? own | 1 : own;
  struct o2lab_time_map* to = &clock->maps[participant][slot & 1];
  o2lab_clock_set(&to->host, map->host);
  o2lab_clock_set(&to->lab, map->lab);
  o2lab_clock_set(&to->busy_speed, map->busy_speed);
  o2lab_clock_set(&to->ff_from_host, map->ff_from_host);
  o2lab_clock_set(&to->ff_until_lab, map->ff_until_lab);
  o2lab_clock_set(&to->idle_speed, map->idle_speed);
  return __atomic_compare_exchange_n(&clock->current, &current, ((current >> 8) + 1) << 8 | slot, 0,
                                     __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
}

/// Returns the earliest deadline of all participants, INT64_MAX if there is none, or 0 while a participant is
/// busy.
static inline int64_t o2lab_clock_next_deadline(const struct o2lab_clock* clock) {
  int64_t next = INT64_MAX;
  for (int participant = 0; participant < O2LAB_CLOCK_MAX_PARTICIPANTS; ++participant) {
    const int64_t deadline = o2lab_clock_get(&clock->deadline[participant]);
    if (deadline != 0 && deadline < next) next = deadline;
  }
  return __atomic_load_n(&clock->busy_mask, __ATOMIC_SEQ_CST) != 0 ? 0 : next;
}

/// Publishes the time map that follows from busy_mask, the deadlines and the speeds, unless the current map
/// already fits. Call it after changing any of these. Two threads must not call it for the same participant
/// at the same time.
static inline void o2lab_clock_update_map(struct o2lab_clock* clock, o2lab_host_ns host_ns, int participant) {
  for (;;) {
    struct o2lab_time_map old;
    const uint64_t current = o2lab_clock_read_map(clock, &old);
    const int64_t now = host_ns() - clock->origin;
    const int64_t host = now + O2LAB_CLOCK_LEAD_NS;
    const int64_t busy_speed = o2lab_clock_get(&clock->busy_speed),
                  idle_speed = o2lab_clock_get(&clock->idle_speed);
    struct o2lab_time_map next = {host, o2lab_host_to_lab(&old, host), busy_speed, INT64_MAX, 0, idle_speed};
    const int64_t deadline = o2lab_clock_next_deadline(clock);
    const int fast_forwarding = old.ff_from_host != INT64_MAX && old.ff_until_lab > next.lab;
    if (idle_speed != busy_speed && deadline > next.lab) {
      const int64_t earliest_start =
          fast_forwarding ? old.ff_from_host
                          : o2lab_clock_get(&clock->last_send) + o2lab_clock_get(&clock->send_grace);
      next.ff_from_host = earliest_start > host ? earliest_start : host;
      next.ff_until_lab = deadline;
    }
    // A change of `busy_speed` by less than 25 % is too small to justify publishing a new time map.
    const int same_speed = busy_speed - old.busy_speed < busy_speed / 4 &&
                           old.busy_speed - busy_speed < busy_speed / 4 && idle_speed == old.idle_speed;
    if (same_speed &&
        (next.ff_from_host == INT64_MAX ? !fast_forwarding
                                        : fast_forwarding && old.ff_until_lab == next.ff_until_lab))
      return;
    // Publish the new time map only if its start is still in the future. The loop then checks again in any
    // case, because another process may have changed the clock's state while that process still saw the old
    // map.
    if (host_ns() - clock->origin < host) o2lab_clock_publish_map(clock, participant, current, &next);
  }
}

/// Returns a bit mask of the participants whose main loops would sleep past their deadlines under the current
/// time map. Each sleeper is reported to one caller only, so the caller must wake them all. Call it after
/// every change of the clock, and when a deadline has been reached.
static inline uint64_t o2lab_clock_claim_oversleepers(struct o2lab_clock* clock, o2lab_host_ns host_ns) {
  // A sleeping QEMU main loop that will wake at most this many ns too late is not worth waking early.
  const int64_t tolerance = 50000;
  struct o2lab_time_map map;
  o2lab_clock_read_map(clock, &map);
  const int64_t lab = o2lab_host_to_lab(&map, host_ns() - clock->origin);
  // During a fast-forward to a node's deadline, wake only the nodes whose deadlines are at or just after the
  // end of the fast-forward. These nodes call this function again when they wake, and so wake the nodes with
  // later deadlines.
  const int fast_forwarding = o2lab_fast_forward_start(&map) != INT64_MAX && lab < map.ff_until_lab;
  const int ends_at_node =
      fast_forwarding && map.ff_until_lab != o2lab_clock_get(&clock->deadline[O2LAB_CLOCK_RUNNER]);
  const int64_t wake_limit = ends_at_node ? map.ff_until_lab : INT64_MAX;
  uint64_t oversleepers = 0;
  for (int participant = 0; participant < O2LAB_CLOCK_MAX_PARTICIPANTS; ++participant) {
    int64_t wake_time = o2lab_clock_get(&clock->wake_time[participant]);
    const int64_t deadline = wake_time == 0 ? 0 : o2lab_clock_get(&clock->deadline[participant]);
    if (deadline <= 1 || deadline - 4 * tolerance > wake_limit ||
        deadline >= o2lab_host_to_lab(&map, wake_time - tolerance))
      continue;
    if (__atomic_compare_exchange_n(&clock->wake_time[participant], &wake_time, 0, 0, __ATOMIC_SEQ_CST,
                                    __ATOMIC_SEQ_CST))
      oversleepers |= UINT64_C(1) << participant;
  }
  return oversleepers;
}

/// Prepares a main loop to sleep until the lab's CLOCK_MONOTONIC reaches `until`. Records the wake time and
/// returns the host ns to sleep, or 0 if `until` has been reached. The caller must reset its wake_time to 0
/// after the sleep. The result is at most `max_ns`, because the process that should wake this one may be
/// killed first.
static inline int64_t o2lab_clock_begin_sleep(struct o2lab_clock* clock, o2lab_host_ns host_ns,
                                              int participant, int64_t until, int64_t max_ns) {
  for (;;) {
    struct o2lab_time_map map;
    const uint64_t current = o2lab_clock_read_map(clock, &map);
    const int64_t now = host_ns() - clock->origin;
    if (o2lab_host_to_lab(&map, now) >= until - clock->origin) return 0;
    const int64_t host_deadline = o2lab_lab_to_host(&map, until - clock->origin) + 1;
    const int64_t wake_time = host_deadline - now < max_ns ? host_deadline : now + max_ns;
    o2lab_clock_set(&clock->wake_time[participant], wake_time);
    // If another process has published a new time map meanwhile, that process may have missed the wake time
    // that was just stored. The loop then computes the wake time again.
    if (current == __atomic_load_n(&clock->current, __ATOMIC_SEQ_CST))
      return wake_time > now ? wake_time - now : 1;
  }
}

/// Marks a participant as busy, which prevents any fast-forward.
static inline void o2lab_clock_mark_busy(struct o2lab_clock* clock, o2lab_host_ns host_ns, int participant) {
  __atomic_fetch_or(&clock->busy_mask, 1ULL << participant, __ATOMIC_SEQ_CST);
  // A new generation stops a process that has seen everyone idle from publishing its fast-forward.
  __atomic_fetch_add(&clock->current, 1 << 8, __ATOMIC_SEQ_CST);
  o2lab_clock_update_map(clock, host_ns, participant);
}

/// Records that a message to another process of the lab is about to be sent. The clock then does not
/// fast-forward for `send_grace` ns, so that the receiver has time to react.
static inline void o2lab_clock_record_send(struct o2lab_clock* clock, o2lab_host_ns host_ns) {
  o2lab_clock_set(&clock->last_send, host_ns() - clock->origin);
}

static inline void o2lab_clock_mark_idle(struct o2lab_clock* clock, o2lab_host_ns host_ns, int participant) {
  __atomic_fetch_and(&clock->busy_mask, ~(1ULL << participant), __ATOMIC_SEQ_CST);
  o2lab_clock_update_map(clock, host_ns, participant);
}

/// Sets the deadline of a participant. `until` is the lab's CLOCK_MONOTONIC in ns, or 1 if the participant
/// has work to do now, or 0 to remove the deadline.
static inline void o2lab_clock_set_deadline(struct o2lab_clock* clock, o2lab_host_ns host_ns, int participant,
                                            int64_t until) {
  const int64_t deadline = until > clock->origin ? until - clock->origin : until != 0;
  if (__atomic_exchange_n(&clock->deadline[participant], deadline, __ATOMIC_SEQ_CST) != deadline)
    o2lab_clock_update_map(clock, host_ns, participant);
}

/// Records that a node woke `latency` host ns later than it requested. Message delivery suffers the same
/// scheduling latency, so the grace period is a moving average of twice the latency, from 0.2 to 10 ms.
static inline void o2lab_clock_record_wake_latency(struct o2lab_clock* clock, int64_t latency) {
  int64_t send_grace = o2lab_clock_get(&clock->send_grace);
  send_grace += (2 * latency - send_grace) / 8;
  o2lab_clock_set(&clock->send_grace, o2lab_clamp(send_grace, 200000, 10000000));
}

/// Records that a node has waited for the host. The part of the wait that a fault may have caused is omitted.
static inline void o2lab_clock_record_lag(struct o2lab_clock* clock, int64_t end, int64_t length) {
  const int64_t min_length = 10000000;
  const int64_t since_fault = end - o2lab_clock_get(&clock->injected_delay_end);
  if (length > since_fault) length = since_fault;
  if (length < min_length) return;
  struct o2lab_lag* lag =
      &clock->lags[__atomic_fetch_add(&clock->lag_count, 1, __ATOMIC_SEQ_CST) % O2LAB_CLOCK_MAX_LAGS];
  o2lab_clock_set(&lag->length, length);
  o2lab_clock_set(&lag->end, end);
}

/// Records that a node was busy for `passed` host ns, received `used` ns of CPU time, and that `lab` ns of
/// lab time went by until `end`. Adjusts the busy speed, so that the node's CPU appears at most
/// `max_slowdown` times slower than it is. A clock with a constant rate keeps its speed and only records the
/// lag.
static inline void o2lab_clock_record_cpu_use(struct o2lab_clock* clock, int64_t passed, int64_t used,
                                              int64_t lab, int64_t end) {
  const int64_t max_slowdown = 2, min_speed = O2LAB_CLOCK_HOST_SPEED / 64, averaging_ns = 20000000;
  o2lab_clock_record_lag(clock, end, lab - max_slowdown * used);
  const int64_t old = o2lab_clock_get(&clock->busy_speed);
  if (passed <= 0 || o2lab_clock_get(&clock->idle_speed) == old) return;
  int64_t busy_speed = max_slowdown * used >= passed
                           ? O2LAB_CLOCK_HOST_SPEED
                           : o2lab_scale(max_slowdown * used, O2LAB_CLOCK_HOST_SPEED, passed);
  if (passed < averaging_ns) busy_speed = old + (busy_speed - old) * passed / averaging_ns;
  o2lab_clock_set(&clock->busy_speed, busy_speed < min_speed ? min_speed : busy_speed);
}

/// Returns how many ns of host time a polling thread should sleep while it waits for `left` ns of lab time to
/// pass. Such a thread is not woken when the clock changes its speed. `waited` is the host time in ns that
/// the thread has waited so far. If a fast-forward starts during the sleep, the thread wakes late by up to a
/// quarter of `waited` (at least 30 us, at most 1 ms). This tolerance keeps the number of polls low.
static inline int64_t o2lab_clock_poll_interval(const struct o2lab_clock* clock, o2lab_host_ns host_ns,
                                                int64_t left, int64_t waited) {
  struct o2lab_time_map map;
  o2lab_clock_read_map(clock, &map);
  const int64_t now = host_ns() - clock->origin;
  const int64_t latest = o2lab_lab_to_host(&map, o2lab_host_to_lab(&map, now) + left) - now + 1;
  const int64_t soonest = o2lab_scale(left, O2LAB_CLOCK_HOST_SPEED, map.idle_speed) + 1;
  const int64_t tolerance =
      o2lab_scale(o2lab_clamp(waited / 4, 30000, 1000000), O2LAB_CLOCK_HOST_SPEED, map.busy_speed);
  return soonest + tolerance < latest ? soonest + tolerance : latest;
}
