// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/** Runs slow tasks that mostly wait, concurrently. */
final class Together {

  private Together() {}

  /**
   * Runs all tasks, each on a thread of its own, and waits until all have ended.
   *
   * @param first selects the failure to throw; if several or none match, the failure of the
   *     earliest task wins. The other failures are added to it as suppressed exceptions
   */
  @SuppressWarnings("ReferenceEquality")
  static void run(List<Runnable> tasks, Predicate<RuntimeException> first) {
    StackReserve.checkStep();
    if (tasks.isEmpty()) {
      return;
    }
    ExecutorService threads = Executors.newFixedThreadPool(tasks.size());
    List<RuntimeException> failures = new ArrayList<>();
    try {
      List<CompletableFuture<Void>> ends =
          tasks.stream().map(task -> CompletableFuture.runAsync(task, threads)).toList();
      for (CompletableFuture<Void> end : ends) {
        try {
          Blocking.join(end);
        } catch (CompletionException e) {
          failures.add(e.getCause() instanceof RuntimeException cause ? cause : e);
        }
      }
    } finally {
      threads.shutdown(); // all have ended
    }
    if (!failures.isEmpty()) {
      RuntimeException thrown = failures.stream().filter(first).findFirst().orElse(failures.get(0));
      failures.stream().filter(each -> each != thrown).forEach(thrown::addSuppressed);
      throw thrown;
    }
  }
}
