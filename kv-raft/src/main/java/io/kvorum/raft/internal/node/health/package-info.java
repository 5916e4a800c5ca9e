// SPDX-License-Identifier: Apache-2.0

/**
 * The checks of a running replica: whether it makes progress, whether its peers answer, and whether
 * their data is equal.
 *
 * <p>Internal: may change in any release.
 *
 * <h2>Checks</h2>
 *
 * <p>Only the evidence in this list stops a replica. The manual's page on failures defines a
 * <i>timeout</i>.
 *
 * <ul>
 *   <li><b>{@code ApplyLoop}, {@code Checkpointer}, {@code RatisVoter}.</b> A write, fsync or
 *       rename fails, or a read hits a damaged file. <i>Action:</i> Stops the replica. <i>No
 *       evidence:</i> A slow disk.
 *   <li><b>{@code FileMaintenance}.</b> A file fails verification. <i>Action:</i> Not ready and
 *       unfit to lead until repaired. <i>No evidence:</i> A file that cannot be opened.
 *   <li><b>{@code DivergenceCheck}.</b> So many witnesses have another checksum that the rest are
 *       no majority. <i>Action:</i> Stops the replica. Reports any other difference. <i>No
 *       evidence:</i> An unverified copy; a silent voter.
 *   <li><b>{@code SplitBrain}, {@code Removal}, {@code EligibilityCheck}.</b> A member shows that
 *       the directory is of another group, was removed, or is an older copy. <i>Action:</i> Stops
 *       the replica, or withholds its vote. <i>No evidence:</i> Silence.
 *   <li><b>{@code Watchdog}: errors.</b> An {@code Error} interrupts the node's own work.
 *       <i>Action:</i> Stops the node. <i>No evidence:</i> Anything that application code throws.
 *   <li><b>{@code AppendOnce}.</b> The log has not counted the leader's last entry. <i>Action:</i>
 *       Refuses further entries until the node has stopped. <i>No evidence:</i> A follower that
 *       replaces entries.
 *   <li><b>{@code RatisThreads}.</b> A thread of Ratis has ended. <i>Action:</i> Stops the node.
 *       <i>No evidence:</i> A slow thread.
 *   <li><b>{@code NetworkErrors}.</b> An event loop of gRPC has ended, or runs no task for 30 s
 *       after a heap shortage. <i>Action:</i> Stops the node. <i>No evidence:</i> A paused process.
 *   <li><b>{@code NetworkErrors}: lost append.</b> After a heap shortage, ten polls find an append
 *       under way although the log is fsynced. The count restarts when a poll or a new append finds
 *       none under way. <i>Action:</i> Stops the node. <i>No evidence:</i> A slow disk, a busy
 *       follower.
 *   <li><b>{@code PortProbe}.</b> After a heap shortage, the node's own port refuses six
 *       connections in a row, or ignores each for five seconds. A new shortage restarts the count.
 *       <i>Action:</i> Stops the node. <i>No evidence:</i> The shortage itself; a firewall that
 *       drops the probe.
 *   <li><b>{@code Watchdog}: self-test.</b> After a heap shortage, a replica with a sound majority
 *       cannot write and read for 20 timeouts. <i>Action:</i> Stops the node. <i>No evidence:</i>
 *       The shortage itself; catching up; entries that do not arrive.
 *   <li><b>{@code ProgressCheck}: lost calls.</b> Twelve later entries commit while no call is
 *       answered. <i>Action:</i> Stops the node. <i>No evidence:</i> Time alone.
 *   <li><b>{@code ProgressCheck}: stall.</b> Work stands still for ten timeouts, with a sound
 *       majority. <i>Action:</i> Not ready; a leader steps down. <i>No evidence:</i> A busy or
 *       paused process.
 *   <li><b>{@code Watchdog}: timers.</b> No timer task runs for ten timeouts. <i>Action:</i> Not
 *       ready. <i>No evidence:</i> A paused process.
 *   <li><b>{@code DiskHealth}.</b> The disk hangs, is far slower than a majority's, or is low on
 *       space. <i>Action:</i> Not ready; a leader hands over. <i>No evidence:</i> Equally slow or
 *       full disks.
 *   <li><b>{@code FailureDetector}.</b> Calls to a leader that is still heard fail for three
 *       election timeouts. <i>Action:</i> Not ready; reports the link. <i>No evidence:</i> A reset
 *       connection.
 *   <li><b>{@code CaughtUp}.</b> No leader is known, or the replica is five seconds behind.
 *       <i>Action:</i> Not ready.
 * </ul>
 *
 * <h2>A sound majority</h2>
 *
 * <p>The progress check and the self-test share one judgement, {@code
 * ReplicaProbe.hasSoundMajority}. A replica is blamed only while a majority that includes the
 * leader answers promptly, has caught up, and waits neither for a disk nor for a slow link. Each
 * group is judged separately.
 *
 * <p>A message that has been under way for half a second counts as progress for as long as it would
 * need at 64 kB/s ({@code Transit}). This covers the whole node, because its groups share the
 * links. A short probe follows each long request on its stream, so a request that has arrived at a
 * stalled leader excuses nothing.
 *
 * <p>A false sign of a heap shortage ({@code HeapSensor}) costs one empty entry in each group.
 *
 * <h2>Witnesses</h2>
 *
 * <p>A replica that has copied the leader repeats the leader's checksum, right or wrong. Each
 * replica therefore reports the last index that is its own. That is none after it has received a
 * store, and the end of its log after a restart. {@code IDENTITY} keeps the index until {@code
 * DivergenceCheck} has verified the copy. A voter that differs only in later entries counts as
 * agreeing, if both still have a checksum from between the two.
 *
 * <p>A voter is a witness if its own entries reach beyond the last index that the asking replica
 * knows to be undisputed. A checksum does not show where a difference began, so this is an
 * approximation: a restarted voter also counts if the checksum at the end of its own entries is no
 * longer kept, and no majority had confirmed it. A replica that catches up from the log without a
 * restart, as after a partition, also remains a witness.
 */
@NullMarked
package io.kvorum.raft.internal.node.health;

import org.jspecify.annotations.NullMarked;
