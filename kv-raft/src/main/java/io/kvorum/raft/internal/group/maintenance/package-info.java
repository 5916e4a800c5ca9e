// SPDX-License-Identifier: Apache-2.0
/**
 * The background work of a replica as time passes: old versions are collected and values expire,
 * even in a group without writes.
 *
 * <p><b>The watermark</b> is raised by the log, so that replicas refuse the same reads and the same
 * transactions. The leader proposes the watermark: the time of the log, or its own clock if that is
 * later, less its {@code retention}, but at most the commit that was the newest so long ago ({@code
 * NewestCommits}): in a group that is mostly quiet that commit is far older, and reads that began
 * later still read at its timestamp. The setting of the replica that leads counts; give all
 * replicas the same setting. The leader proposes no watermark that would free nothing ({@code
 * MaintenancePlan}), so the log of an idle group does not grow. The watermark stays below each open
 * snapshot ({@code SnapshotHolds}). A reader that has opened a cursor keeps its view; reads and
 * watches at a timestamp that the watermark has passed are refused, and so is a transaction that
 * began before the watermark.
 *
 * <p><b>Large values</b> whose versions the watermark has passed are deleted through the log too, a
 * bounded part with each watermark entry, so the leader proposes the watermark that is in force
 * until all were checked.
 *
 * <p><b>Sessions</b> outlive an outage: the leader renews them before any other entry ({@code
 * OutageGate}). To tell an outage from idleness, an idle group gets an entry now and then while a
 * session is open.
 *
 * <p><b>The collection</b> of versions below the watermark is local to each replica. It changes no
 * answer above the watermark and nothing that the log decides, so replicas may be at different
 * points of it ({@code GarbageCollection}).
 *
 * <p>The work holds a thread only while it runs, waits with a bound and never blocks applying. It
 * holds up writers of the store for no longer than a small batch. A group in which nothing is due
 * soon reads its store only every few seconds.
 *
 * <h2>Renewal after an outage</h2>
 *
 * <p>A renewal is one command that is stamped with the time at which the log stopped. It advances
 * that time in steps shorter than a session's time to live, and renews the sessions at each step.
 *
 * <ul>
 *   <li>An outage is a quarter of a session's time to live without an entry, and five seconds at
 *       least. While a session is open, an idle group gets an entry after half of that time, so the
 *       sessions of dead processes still expire.
 *   <li>A renewal has at most 20,000 requests. With the default hour, that carries 10 sessions over
 *       75 days, and 1,000 over 17 hours. Those with the latest expiry come first.
 *   <li>A renewal that is the first command of its term would use up the grace of the leases. So
 *       the leases stand still during the renewal's steps.
 *   <li>A new leader leaves its leap out if the ten seconds of grace after an election cover all
 *       locks. While the locks that a leap has carried last, a quiet group gets an entry every five
 *       seconds, so that repeated restarts still free a dead holder's lock.
 * </ul>
 */
@NullMarked
package io.kvorum.raft.internal.group.maintenance;

import org.jspecify.annotations.NullMarked;
