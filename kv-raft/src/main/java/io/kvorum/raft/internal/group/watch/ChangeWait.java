// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A watch's wait for the next commit in its range.
 *
 * @param woken completes when there may be such a commit; the watch completes it to end the wait
 * @param quietTo up to this timestamp the range has had no commit since the wait began
 */
public record ChangeWait(CompletableFuture<Long> woken, LongSupplier quietTo) {}
