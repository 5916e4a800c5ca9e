// SPDX-License-Identifier: Apache-2.0
/**
 * A group over the network: for a node that has no replica of it, and for a process that runs no
 * node. It needs no store and no directory. Writes go to the leader under a session of the client.
 * A read asks one member, the leader if it is known, which finds the timestamp and reads in one
 * round trip. When a member fails, the next member is asked.
 *
 * <p>A member sends watch events in pages, and pins the state of an open cursor. A client takes its
 * clock from the leader's reports. Only the leader's list replaces the known members.
 *
 * <p>A client's idle watches join the member's walk over the commits through one feed ({@code
 * RemoteFeed}, {@code FeedCalls}). The feed carries only wake-ups, and how far the other watches
 * may skip. These report that as their progress, without leaving the feed ({@code IdleWait}). A
 * woken watch fetches its events as its subscriber asks, so a slow subscriber holds up no other,
 * and the member buffers no event.
 */
@NullMarked
package io.kvorum.raft.internal.client.remote;

import org.jspecify.annotations.NullMarked;
