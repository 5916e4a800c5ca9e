// SPDX-License-Identifier: Apache-2.0
/**
 * The answering side of {@link io.kvorum.raft.internal.net.protocol the protocol} for one group:
 * the callers and their budgets, authorization, the dispatch of requests to handlers, and the
 * handlers of the calls of clients.
 *
 * <h2>Clients</h2>
 *
 * <p>On a member, each connection is a {@code Caller}. No other connection can use its resources,
 * and they end with the connection. A hold on the log needs the right to read, because that right
 * includes backups; a disk without room ends the hold.
 *
 * <p>A client's call changes threads only for the network and the disk. Netty's thread takes a
 * read, finds its timestamp and tries the store's {@code cached()} view: our caches, the memtables
 * and the block cache. That view throws {@code Miss} where the store would read a file or wait for
 * a lock, and a reader thread then repeats the read ({@code CachedReader}, {@code CallerTest}).
 * Scans, more than 32 keys and values above 4 KiB always go to a reader. A slow disk has threads of
 * its own. A write goes to a pool thread, which appends it to the log. At the client, Netty's
 * thread hands each answer to the caller. An event loop proposes nothing: it leaves that to a
 * background thread ({@code Scheduler.offEventLoop}).
 *
 * <p>The length of an answer is known only after the read. So a read begins only while the
 * connection takes bytes, and a caller has four readers at a time. A paused client then costs four
 * answers. The node's budget refuses long answers instead of waiting, because paused clients may
 * hold all of it.
 */
@NullMarked
package io.kvorum.raft.internal.node.service;

import org.jspecify.annotations.NullMarked;
