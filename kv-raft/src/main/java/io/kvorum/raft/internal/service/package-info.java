// SPDX-License-Identifier: Apache-2.0
/**
 * The answering side of {@link io.kvorum.raft.internal.protocol the protocol} for one group: who
 * may ask what, which handler gets a request, and the handlers of the calls of clients.
 */
@NullMarked
package io.kvorum.raft.internal.service;

import org.jspecify.annotations.NullMarked;
