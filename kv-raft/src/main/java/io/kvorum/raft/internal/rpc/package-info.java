// SPDX-License-Identifier: Apache-2.0
/**
 * What replicas of one group say to each other besides Raft: the follower that passes a write on to
 * the leader, the leader that asks whether it still leads.
 *
 * <p>A gRPC service, {@code io.kvorum.Peer}, beside Ratis's in the server that Raft listens with;
 * there is no second port. It has three streams, on each of which requests and answers pass each
 * other freely:
 *
 * <ul>
 *   <li>{@code Quick}: term probes, read indexes and clocks. Nothing that it carries waits for a
 *       lock, a disk, or a large message before it, so the network's own threads answer, and take
 *       the answer. Every linearizable read pays for this way, and changes of threads were most of
 *       it.
 *   <li>{@code Bulk}: parts of large values. The network gives way to the other streams after each
 *       frame, and the answering side takes two parts at a time.
 *   <li>{@code Work}: everything else, on threads that may wait. The batches of leases use a second
 *       call of it, so that they wait behind no writes.
 * </ul>
 *
 * <pre>
 * message    = number(8) request | number(8) answer    the answer to the request with its number
 * </pre>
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
 *   kind 11  digest?     window(8)
 *   kind 12  in group    group's id(16) request
 *   kind 13  pause       (empty)
 *   kind 14  resume      number(8) after(8)
 *   kind 15  heartbeats  { length(4) request of Ratis to append nothing }
 *   kind 16  read index  timeoutMillis(8) asker's term(8) asker's id(UTF-8, to the end)
 *   kind 17  read index by lease, with the same body
 *   kind 18  in history  id(16) of the history of the asker's first group, request
 *   kind 20  store part  SHA-256(32) length(4) bytes of a part of a large value
 *   kind 21  part?       SHA-256(32) length(4)
 *   kind 22  all parts?  index(8) of the log entry that was applied, upload(8) or 0 for all
 *   kind 24  condition?  (empty)
 *   kind 28  turn        number(8) step(1) key; step 0: take, 1: end, 2: lost, 3: contended
 *   kind 32  call        of a program that is no replica, see io.kvorum.raft.internal.tool
 * answer     = version(1) kind(1) body
 *   kind 64  applied     reply
 *   kind 65  term        term(8) promiseMillis(8)
 *   kind 66  index       index(8)
 *   kind 67  refused     refusal(1) why(UTF-8, to the end)
 *   kind 68  done        (empty)
 *   kind 69  acquainted  term(8) clock in millis(8) flags(1)
 *   kind 70  clock       millis(8) since 1970 level(1)
 *   kind 71  members     group { LF member }(UTF-8, to the end)
 *   kind 72  digest      checksum(8)
 *   kind 73  paused      number(8) lastCommitTs(8) { high(8) low(8) }
 *   kind 74  heartbeats  { length(4) reply of Ratis, or nothing }
 *   kind 75  other history (empty): nothing was done
 *   kind 80  part        bytes, or none: it is not here
 *   kind 81  stored      busy(1)
 *   kind 82  condition   { length(4) name '=' text(UTF-8) }, see PeerAnswer.Condition
 *   kind 96  result      of a call
 *
 * with a tab between the fields of a line:
 *   group      = id of the Raft group, answering replica, its feature level
 *   member     = id, address, "voter" | "learner", "leads" | "", "answers" | "",
 *                entries behind the leader | "", trouble | ""
 * </pre>
 *
 * <p>A node may host several groups. Without {@code in group} a request is for its first one, as in
 * version 0.1; heartbeats say for which groups they are.
 *
 * <p>{@code command} and {@code reply} are those of {@link io.kvorum.fsm.wire}; {@code refusal} is
 * the code of a {@link io.kvorum.raft.internal.rpc.Refusal}. {@code flags} are 1: this replica
 * remembers all that it has promised, 2: it has seen a later start of the asker, and 4: both
 * started for the first time together; {@code start} is written as {@link
 * io.kvorum.raft.internal.member.Incarnation} says. A message of another version is refused, and so
 * is one of an unknown kind: version 0.1 knows kinds 1 to 5.
 */
@NullMarked
package io.kvorum.raft.internal.rpc;

import org.jspecify.annotations.NullMarked;
