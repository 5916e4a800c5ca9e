// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;

/** A handler that surrounds each attempt, as the Spring Boot starter does with an observation. */
public interface ObservedHandler<J> extends WorkQueue.Handler<J> {

  /** Runs {@code attempt} once. It calls {@link #handle}, and logs and rethrows a failure. */
  void observe(Job<J> job, ApplicationCode.Call attempt) throws Throwable;
}
