// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Starts and stops the workers of a service, as {@link JobHandler} promises. Thread-safe. */
final class WorkerLifecycle implements SmartInitializingSingleton, SmartLifecycle {

  /*
   * A lifecycle phase alone would be too late for the shutdown. Spring's executors reject tasks from
   * the ContextClosedEvent on, and the highest phase is the default of all other beans. The phase
   * serves a context that is stopped and started again, as in tests or around a checkpoint.
   *
   * The context's isRunning() tells when all beans have started, except in restart(): there it stays
   * true while Spring stops and starts them. Then the workers wait for the event that follows.
   */

  static final String ENABLED = "jobs.enabled";
  static final String GRACE_PERIOD = "jobs.grace-period";

  private static final Logger LOG = LoggerFactory.getLogger(WorkerLifecycle.class);
  private static final long POLL_MILLIS = 50;

  private final ConfigurableApplicationContext context;
  private final RecordBeans beans;
  private final HandlerBeans handlerBeans;
  private final @Nullable JobObservations observations;
  private final boolean isEnabled;
  private final boolean isVirtual;
  private final Duration grace;

  private final Object mutex = new Object();

  // Guarded by mutex.
  private final IdentityHashMap<HandlerMethod, Workers> started = new IdentityHashMap<>();
  private final List<HandlerMethod> handlers = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();
  private boolean isReady;
  private boolean isRunning;
  private boolean wasStoppedByRestart;
  private boolean awaitsEndOfRestart;

  WorkerLifecycle(
      ConfigurableApplicationContext context,
      RecordBeans beans,
      HandlerBeans handlerBeans,
      @Nullable JobObservations observations,
      PropertyValues values) {
    this.context = context;
    this.beans = beans;
    this.handlerBeans = handlerBeans;
    this.observations = observations;
    isEnabled =
        Objects.requireNonNullElse(values.of(ENABLED, Boolean.class, "true and false"), true);
    isVirtual =
        context
            .getEnvironment()
            .getProperty("spring.threads.virtual.enabled", Boolean.class, false);
    grace = Objects.requireNonNullElse(values.duration(GRACE_PERIOD), Duration.ofSeconds(30));
    if (grace.isNegative() || grace.compareTo(Duration.ofDays(1)) > 0) {
      throw new InvalidArgumentException(
          PropertyNames.full(GRACE_PERIOD) + " must be between 0 and 24 hours");
    }
  }

  @Override
  public void afterSingletonsInstantiated() {
    handlerBeans.forEach(
        name -> add(handlerBeans.handlersOf(name)),
        this::createHiddenHandlers,
        name -> inBackground(() -> addWhenCreated(name)));
    if (hasHandlers()) {
      LazyQueues.create(context.getBeanFactory());
    }
  }

  private boolean hasHandlers() {
    synchronized (mutex) {
      return !handlers.isEmpty();
    }
  }

  private void createHiddenHandlers() {
    Set<String> queues =
        new HashSet<>(List.of(context.getBeanNamesForType(WorkQueue.class, true, false)));
    synchronized (mutex) {
      handlers.forEach(handler -> queues.remove(handler.queueBean()));
    }
    if (isEnabled && !queues.isEmpty()) {
      HiddenHandlers.find(context, handlerBeans).forEach(context::getBean);
    }
  }

  private void add(List<HandlerMethod> found) {
    synchronized (mutex) {
      List<HandlerMethod> all = new ArrayList<>(handlers);
      for (HandlerMethod handler : found) {
        all.forEach(handler::checkBeside);
        all.add(handler);
      }
      handlers.addAll(found);
    }
  }

  /* Only the finished bean has all its proxies. No start is left that a refusal could fail. */
  private void addWhenCreated(String name) {
    ConfigurableListableBeanFactory factory = context.getBeanFactory();
    String definition = BeanFactoryUtils.transformedBeanName(name);
    pollUntil(() -> !factory.isCurrentlyInCreation(definition) || !context.isActive());
    try {
      if (context.isActive()) {
        add(handlerBeans.handlersOf(name));
        startInBackground();
      }
    } catch (RuntimeException e) {
      String refusal = "The handlers of the bean \"" + name + "\" do not run: " + e.getMessage();
      LOG.error("{}", refusal, e);
      synchronized (mutex) {
        refusals.add(refusal);
      }
    }
  }

  /* It follows the ApplicationReadyEvent, so the service's listeners for that event have run. */
  @EventListener
  void onReadiness(AvailabilityChangeEvent<?> event) {
    if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC && isOwn(event)) {
      becomeReady();
    }
  }

  /* A context that no SpringApplication runs has no later event. */
  @EventListener
  void onRefreshed(ContextRefreshedEvent event) {
    if (isOwn(event) && !context.containsLocalBean("springApplicationArguments")) {
      becomeReady();
    }
  }

  /* So that the workers run when the context's start() returns. A checkpoint has no such event. */
  @EventListener
  void onRestarted(ContextStartedEvent event) {
    if (isOwn(event)) {
      synchronized (mutex) {
        awaitsEndOfRestart = false;
      }
      startInBackground();
    }
  }

  /* A listener of the service that throws keeps the event from onRestarted, and ends the restart. */
  @EventListener
  @Order(Ordered.HIGHEST_PRECEDENCE)
  void beforeOtherListeners(ContextStartedEvent event) {
    synchronized (mutex) {
      if (isOwn(event) && awaitsEndOfRestart) {
        Thread restarting = Thread.currentThread();
        inBackground(() -> pollUntil(() -> noteEndOfRestart(restarting)));
      }
    }
  }

  private boolean noteEndOfRestart(Thread restarting) {
    synchronized (mutex) {
      awaitsEndOfRestart &=
          Stream.of(restarting.getStackTrace()).anyMatch(WorkerLifecycle::isRestart);
      return !awaitsEndOfRestart;
    }
  }

  @EventListener
  @Order(Ordered.HIGHEST_PRECEDENCE)
  void onClosed(ContextClosedEvent event) {
    if (isOwn(event)) {
      stopTogetherWith(beans.workersWithoutOwner());
    }
  }

  /* The events of a child context, such as that of the management server, arrive here too. */
  private boolean isOwn(ApplicationEvent event) {
    return event.getSource().equals(context);
  }

  @Override
  public void start() {
    synchronized (mutex) {
      isRunning = true;
      awaitsEndOfRestart = wasStoppedByRestart && context.isRunning();
      wasStoppedByRestart = false;
      startInBackground();
    }
  }

  /* No event follows a stop and start by the service's code, also through Spring's processor. */
  @Override
  public void stop(Runnable callback) {
    synchronized (mutex) {
      wasStoppedByRestart =
          callback.getClass().getNestHost() == DefaultLifecycleProcessor.class
              && StackWalker.getInstance()
                  .walk(calls ->
                      calls
                          .map(StackWalker.StackFrame::toStackTraceElement)
                          .anyMatch(WorkerLifecycle::isRestart));
    }
    stop();
    callback.run();
  }

  private static boolean isRestart(StackTraceElement call) {
    return call.getClassName().equals(AbstractApplicationContext.class.getName())
        && call.getMethodName().equals("restart");
  }

  @Override
  public void stop() {
    stopTogetherWith(List.of());
  }

  @Override
  public boolean isRunning() {
    synchronized (mutex) {
      return isRunning;
    }
  }

  /** One sentence for each set of workers that cannot run jobs at the moment. */
  List<String> problems() {
    synchronized (mutex) {
      Map<String, Workers> all = new TreeMap<>(beans.workers());
      started.forEach((handler, workers) -> all.put(handler.queue().name(), workers));
      List<String> problems = new ArrayList<>(refusals);
      all.forEach((name, workers) ->
          workers
              .failure()
              .ifPresent(e ->
                  problems.add(
                      "The workers \""
                          + name
                          + "\" of this instance are failing: "
                          + e
                          + ". Check its log.")));
      return problems;
    }
  }

  private void becomeReady() {
    synchronized (mutex) {
      isReady = true;
      startInBackground();
    }
  }

  private void startInBackground() {
    synchronized (mutex) {
      if (isReady && isEnabled && hasHandlers() && !tryToStart()) {
        inBackground(() -> pollUntil(this::tryToStart));
      }
    }
  }

  private static void inBackground(Runnable start) {
    Thread thread =
        Daemons.thread("kvorum-start-workers", Daemons.callersLoader(WorkerLifecycle.class), start);
    thread.setDaemon(false); // like the workers, it keeps a service without a web server alive
    thread.start();
  }

  private static void pollUntil(BooleanSupplier isDone) {
    try {
      while (!isDone.getAsBoolean()) {
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * False while another bean may still be stopped, or a table or queue is not open: a job that used
   * it would lose an attempt.
   */
  private boolean tryToStart() {
    synchronized (mutex) {
      if (isRunning) {
        if (awaitsEndOfRestart || !context.isRunning() || !beans.unopened().isEmpty()) {
          return false;
        }
        handlers.forEach(handler -> started.computeIfAbsent(handler, this::work));
      }
      return true;
    }
  }

  private Workers work(HandlerMethod handler) {
    return work(handler.queue(), handler);
  }

  private <J> Workers work(WorkQueue<J> queue, HandlerMethod handler) {
    WorkQueue.Handler<J> body =
        observations == null ? handler::invoke : observations.observed(handler);
    return isVirtual
        ? queue.workOnVirtualThreads(handler.threads(), body)
        : queue.work(handler.threads(), body);
  }

  private void stopTogetherWith(Collection<Workers> others) {
    List<Workers> all = new ArrayList<>(others);
    synchronized (mutex) {
      isRunning = false;
      all.addAll(started.values());
    }
    all.forEach(workers -> workers.stop(grace));
    all.forEach(workers -> workers.close(grace)); // the first deadline stays
    synchronized (mutex) {
      started.values().removeAll(all); // only now, so that a concurrent stop waits too
    }
  }
}
