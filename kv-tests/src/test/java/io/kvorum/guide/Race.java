// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Callers that start together, each in a thread of its own. */
final class Race {

  private Race() {}

  static <T> List<T> of(int callers, IntFunction<T> call) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    List<CompletableFuture<T>> results =
        IntStream.range(0, callers)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> {
                      start.join();
                      return call.apply(i);
                    },
                    task -> new Thread(task).start()))
            .toList();
    start.complete(true);
    return results.stream().map(CompletableFuture::join).toList();
  }
}
