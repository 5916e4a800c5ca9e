// SPDX-License-Identifier: Apache-2.0
/**
 * Version 1 of the protocol, which releases 0.1 and 0.2 speak. It is frozen. The adapters here
 * serve rolling upgrades and older {@code kv} commands, in both directions, and carry out nothing
 * themselves.
 *
 * <p>Grammar, version 1 (integers big-endian):
 *
 * <pre>
 * request    = version(1) kind(1) body
 *   kind 1   submit      timeoutMillis(8) command
 *   kind 2   term probe  asker's id(UTF-8, to the end)
 *   kind 3   read index  timeoutMillis(8) asker's id(UTF-8, to the end)
 *   kind 5   read index by lease, with the same body
 *   kind 4   transfer    timeoutMillis(8) peer id(UTF-8, to the end)
 *   kind 6   greeting    flags(1) start ' ' asker's id ' ' id { ',' id } ' ' address
 *                        (UTF-8, to the end)
 *   kind 7   clock       (empty)
 *   kind 8   members?    (empty)
 *   kind 9   add         timeoutMillis(8) id '=' address(UTF-8, to the end)
 *   kind 10  remove      timeoutMillis(8) id(UTF-8, to the end)
 *   kind 11  retired; it is refused
 *   kind 12  in group    group's id(16) request
 *   kind 13  pause       (empty)
 *   kind 14  resume      number(8) after(8)
 *   kind 15  heartbeats  { length(4) request of Ratis to append nothing }
 *   kind 16  read index  timeoutMillis(8) asker's term(8) asker's id(UTF-8, to the end)
 *   kind 17  read index by lease, with the same body
 *   kind 20  store part  SHA-256(32) length(4) bytes of a part of a large value
 *   kind 21  part?       SHA-256(32) length(4)
 *   kind 22  all parts?  index(8) of the log entry that was applied, upload(8) or 0 for all
 *   kind 32  call        of a program that is no replica, see below
 * answer     = version(1) kind(1) body
 *   kind 64  applied     reply
 *   kind 65  term        term(8) promiseMillis(8)
 *   kind 66  index       index(8)
 *   kind 67  refused     refusal(1) why(UTF-8, to the end)
 *   kind 68  done        (empty)
 *   kind 69  acquainted  term(8) clock in millis(8) flags(1)
 *   kind 70  clock       millis(8) since 1970 level(1)
 *   kind 71  members     group { LF member }(UTF-8, to the end)
 *   kind 73  paused      number(8) lastCommitTs(8) { high(8) low(8) }
 *   kind 74  heartbeats  { length(4) reply of Ratis, or nothing }
 *   kind 80  part        bytes, or none: it is not here
 *   kind 81  stored      busy(1)
 *   kind 96  result      of a call
 *
 * with a tab between the fields of a line:
 *   group      = id of the Raft group, answering replica, its feature level
 *   member     = id, address, "voter" | "learner", "leads" | "", "answers" | "",
 *                entries behind the leader | "", trouble | ""
 * </pre>
 *
 * <p>A node may host several groups. Without {@code in group} a request is for its first group, as
 * in version 0.1; heartbeats say for which groups they are.
 *
 * <p>{@code command} and {@code reply} are those of {@link io.kvorum.fsm.wire}; {@code refusal} is
 * 0 not leader, 1 overloaded, 2 unavailable, 3 outcome unknown, 4 invalid, 5 stopped or 6 disk
 * full. {@code flags} are 1: this replica remembers all that it has promised, 2: it has seen a
 * later start of the asker, and 4: both started for the first time together; {@code start} is
 * written as {@code io.kvorum.raft.internal.group.member.Incarnation} says. A message of another
 * version is refused, and so is a message of an unknown kind: version 0.1 knows kinds 1 to 5.
 *
 * <p>The calls of the {@code kv} command of 0.2, where {@code bytes := length(4) byte*} and a
 * length of -1 is "none":
 *
 * <pre>
 *   call 1  status   (empty)                  ->  { name ' ' text '\n' }                  UTF-8
 *   call 2  get      bytes                    ->  bytes                       the value, or none
 *   call 3  write    command                  ->  timestamp(8) term(8) index(8)
 *   call 4  entries  reverse(1) bytes bytes   ->  number(8)             from, up to; none: no bound
 *   call 5  next     number(8)                ->  { bytes bytes large(8) }    nothing: at the end
 *   call 6  copy     (empty)                  ->  number(8) manifest:bytes
 *   call 7  part     number(8) offset(8) path:bytes  ->  byte*                nothing: at the end
 *   call 8  done     number(8)                ->  (empty)
 *   call 9  relocate (empty)                  ->  values(8) bytes(8) ended(1) problem:bytes  UTF-8
 * </pre>
 *
 * {@code command} is one write, as {@link io.kvorum.fsm.wire} specifies it. {@code large} is the
 * length of a large value, whose bytes are not sent, and -1 for any other. A number stands for
 * something that the replica keeps open for the caller: a cursor, or a checkpoint. The resource is
 * closed when the caller says so, or has not used it for a minute.
 *
 * <p>The calls to an additional group, and to the node:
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
 * timestamp of a question is one that the member must have reached before it answers. A range is
 * given by its bounds; {@code all} says that the read is not about certain keys. Pages end early
 * when they are full; the caller asks for more until one is empty.
 */
@NullMarked
package io.kvorum.raft.internal.net.legacy;

import org.jspecify.annotations.NullMarked;
