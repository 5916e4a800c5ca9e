// SPDX-License-Identifier: Apache-2.0
/**
 * How a node reaches a group: by a replica of its own, or by those of other nodes, as if one were
 * here. Writes go to the leader in both cases. A read of a group that lives elsewhere asks a
 * member, the leader if it is known, for a timestamp, and then for what its store holds there.
 *
 * <p>The questions travel as the body of a call, see {@link io.kvorum.raft.internal.rpc}. Grammar,
 * version 1 (integers big-endian, {@code bytes := length(4) byte*}, a length of -1 is "none"):
 *
 * <pre>
 *   call 32  find     millis(8) options(1) number(8) all(1) bytes bytes  ->  timestamp(8)
 *   call 33  get      timestamp(8) bytes                                 ->  version
 *   call 34  scan     timestamp(8) reverse(1) limit(8) bytes bytes       ->  { bytes version }
 *   call 35  record   timestamp(8) bytes                                 ->  bytes
 *   call 36  records  timestamp(8) limit(8) bytes bytes                  ->  { bytes bytes }
 *   call 37  time     timestamp(8)                                       ->  last(8) oldest(8)
 *
 *   call 48  ranges   (empty)              ->  bytes { bytes bytes bytes bytes }
 *                                              under way; from, up to, group, leader
 *   call 49  move     millis(8) bytes bytes bytes     ->  (empty)          from, up to, group
 *   call 50  balance  millis(8)                       ->  (empty)
 *   call 51  split    bytes                           ->  (empty)          at this key
 *
 *   options := 0 linearizable | 1 lease | 2 at least number | 3 at number | 4 at most number ms old
 *   version := bytes commit(8) expiry(8) large(8) id(8)      large: the length, -1 for any other value
 *   answer  := 0 result  |  problem(1) number(8) number(8) bytes { bytes }    text; names: UTF-8
 *   problem := 1 the group does not hold the keys | 2 compacted (asked for, oldest)
 *            | 3 unavailable | 4 invalid | 5 any other | 6 failed | 7 corrupt
 *            | 8 overloaded (millis) | 9 disk full (millis) | 10 upgrade incomplete, members
 *            | 11 outcome unknown | 12 unknown group
 * </pre>
 *
 * A problem of a kind that the asker does not know counts as any other.
 *
 * <p>The calls from 48 on are for the node, and come from programs such as {@code kv groups}. The
 * timestamp of a question is one that the member must have come to before it answers. A range is
 * given by its bounds; {@code all} says that the read is not about certain keys. Pages end early
 * when they are full; the caller asks for more until one is empty.
 */
@NullMarked
package io.kvorum.raft.internal.remote;

import org.jspecify.annotations.NullMarked;
