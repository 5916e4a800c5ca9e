// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.ObservedHandler;
import io.kvorum.records.internal.QueueHook;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Observes each enqueue on a queue bean as a producer, and each attempt of a {@link JobHandler} as
 * a consumer. A tracer then carries its context from one to the other in the job's headers.
 */
final class JobObservations implements BeanPostProcessor, SmartInitializingSingleton {

  /** Half of a job's limit, so that the service's own headers still fit. */
  private static final int MAX_HEADER_BYTES = 4096;

  private final ObjectProvider<ObservationRegistry> registries;

  /** Looked up late, because a bean that a post-processor depends on is not post-processed. */
  private volatile ObservationRegistry registry = ObservationRegistry.NOOP;

  JobObservations(ObjectProvider<ObservationRegistry> registries) {
    this.registries = registries;
  }

  @Override
  public void afterSingletonsInstantiated() {
    registries.ifUnique(found -> registry = found);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    QueueHook<WorkQueue<?>> hook =
        bean instanceof WorkQueue<?> queue ? WorkQueue.hookOf(queue) : null;
    if (hook != null) {
      hook.setHeaders(() -> traceHeaders(hook.queue().name()));
    }
    return bean;
  }

  /* The observation only marks the moment. The transaction has the duration and the outcome. */
  private Map<String, String> traceHeaders(String queue) {
    if (registry.isNoop()) {
      return Map.of();
    }
    Map<String, String> headers = new HashMap<>();
    SenderContext<Map<String, String>> sender =
        new SenderContext<>((carrier, name, value) -> headers.put(name, value), Kind.PRODUCER);
    sender.setCarrier(headers);
    Observation.createNotStarted("kvorum.enqueue", () -> sender, registry)
        .contextualName("send " + queue)
        .lowCardinalityKeyValue("queue", queue)
        .start()
        .stop();
    // Baggage comes from the callers of the service, and must not make an enqueue fail.
    while (headers.entrySet().stream().mapToInt(JobObservations::maxJsonBytes).sum()
        > MAX_HEADER_BYTES) {
      headers
          .entrySet()
          .remove(
              Collections.max(
                  headers.entrySet(), Comparator.comparingInt(JobObservations::maxJsonBytes)));
    }
    return headers;
  }

  /* An escaped character takes up to six bytes, and so does the punctuation of an entry. */
  private static int maxJsonBytes(Map.Entry<String, String> header) {
    return 6
        + (header.getKey() + header.getValue())
            .chars()
            .map(c -> c < ' ' || c > '~' || c == '"' || c == '\\' ? 6 : 1)
            .sum();
  }

  <J> WorkQueue.Handler<J> observed(HandlerMethod handler) {
    return new ObservedHandler<>() {
      @Override
      public void handle(Job<J> job) throws Exception {
        handler.invoke(job);
      }

      @Override
      public void observe(Job<J> job, ApplicationCode.Call attempt) throws Throwable {
        observationOf(handler, job).observeChecked(attempt::run);
      }
    };
  }

  private Observation observationOf(HandlerMethod handler, Job<?> job) {
    ReceiverContext<Map<String, String>> receiver = new ReceiverContext<>(Map::get, Kind.CONSUMER);
    receiver.setCarrier(job.headers());
    String queue = handler.queue().name();
    return Observation.createNotStarted("kvorum.job", () -> receiver, registry)
        .contextualName("process " + queue)
        .lowCardinalityKeyValue("queue", queue)
        .highCardinalityKeyValue("job.id", job.id())
        .highCardinalityKeyValue("job.attempt", Integer.toString(job.attempt()));
  }
}
