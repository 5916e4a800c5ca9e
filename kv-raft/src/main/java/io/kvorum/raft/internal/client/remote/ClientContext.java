// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.raft.internal.group.blob.NodeBlobs;
import io.kvorum.raft.internal.group.watch.Subscriptions;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The resources that the remote groups of one process share.
 *
 * @param id names the node or the client
 * @param links the connections to the nodes
 * @param nodes returns the address of each node that may have a group, by its name or its address
 * @param contact the address of a node that is asked for everything as long as it answers, because
 *     the others may be out of reach; null: the leader is asked
 * @param millis the clock that the logs go by, roughly
 * @param marksLeased whether ascending cursors show {@link
 *     io.kvorum.fsm.interpret.AnnouncedKeys#WITH_LEASE}
 */
public record ClientContext(
    String id,
    Scheduler scheduler,
    CallThreads threads,
    NodeBlobs blobs,
    Subscriptions subscriptions,
    PeerLinks links,
    Supplier<? extends Map<String, String>> nodes,
    @Nullable String contact,
    LongSupplier millis,
    boolean marksLeased) {}
