// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.Reply;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A write on its way. */
public interface PendingWrite {

  /** See {@link PendingWrite#giveUp}. */
  @FunctionalInterface
  interface GiveUp {
    KvException because(String why, @Nullable Throwable cause);
  }

  /** Its first outcome and the position of the entry that carried it, see {@link WritePipeline}. */
  CompletableFuture<Reply> reply();

  /**
   * Ends the call before its deadline, because no caller waits for it any more.
   *
   * @return the exception for its caller
   */
  KvException giveUp(String why, @Nullable Throwable cause);
}
