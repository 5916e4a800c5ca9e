// SPDX-License-Identifier: Apache-2.0
/**
 * The answering side of {@link io.kvorum.raft.internal.net.protocol the protocol} for one group:
 * the callers and their budgets, authorization, the dispatch of requests to handlers, and the
 * handlers of the calls of clients.
 */
@NullMarked
package io.kvorum.raft.internal.node.service;

import org.jspecify.annotations.NullMarked;
