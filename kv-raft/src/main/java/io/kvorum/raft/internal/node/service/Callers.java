// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** The connections that have come to one node, and their common budget. Thread-safe. */
public final class Callers {

  /** While the transport holds this many bytes of answers, long answers are refused. */
  static final long UNSENT_BYTES = 64 << 20;

  /** Answers requests. Any thread, several at once; it must not block. */
  public interface Handler {

    /** See {@link Connection#answer}. */
    CompletableFuture<PeerAnswer> answer(Addressed request, Caller caller);
  }

  final Handler handler;
  final AtomicLong unsent = new AtomicLong();

  public Callers(Handler handler) {
    this.handler = handler;
  }

  /** The caller behind a new connection. */
  public Caller accept(PeerIdentity identity) {
    return new Caller(this, identity);
  }
}
