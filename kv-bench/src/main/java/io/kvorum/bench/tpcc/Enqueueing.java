// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.records.WorkQueue;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.stream.Stream;

/** Enqueues with the jars of {@code --earlier} too, where that method has another signature. */
public final class Enqueueing {

  private static final Method ENQUEUE =
      Stream.of(WorkQueue.class.getMethods())
          .filter(method -> method.getName().equals("enqueue") && method.getParameterCount() == 1)
          .findAny()
          .orElseThrow();

  private Enqueueing() {}

  /** As {@link WorkQueue#enqueue(Object)}. */
  public static <J extends Record> String enqueue(WorkQueue<J> queue, J job) {
    try {
      return (String) ENQUEUE.invoke(queue, job);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException refusal
          ? refusal
          : new IllegalStateException(e);
    } catch (IllegalAccessException e) {
      throw new LinkageError("WorkQueue is public", e);
    }
  }
}
