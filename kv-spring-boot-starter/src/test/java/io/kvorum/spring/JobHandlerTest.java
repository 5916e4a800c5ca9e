// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.Job;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.ThrowawayGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.samples.Reminders;
import org.springframework.samples.lazy.LazyBeans;
import org.springframework.scheduling.annotation.Async;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** When the handlers of a service run, and which handlers are refused. */
@Timeout(180)
class JobHandlerTest {

  record Mail(int number) {}

  record Report(int number) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final AtomicInteger TESTS = new AtomicInteger();
  private static ThrowawayGroup group;

  private final int test = TESTS.incrementAndGet();
  private final WorkQueue<Mail> mails = queue("mails", Mail.class);
  private final WorkQueue<Report> reports = queue("reports", Report.class);

  @BeforeAll
  static void startStore() {
    group = ThrowawayGroup.start(1, builder -> builder.requestTimeout(PATIENCE));
  }

  @AfterAll
  static void closeStore() {
    group.close();
  }

  private <J extends Record> WorkQueue<J> queue(String name, Class<J> type) {
    return WorkQueue.builder(name + test, type).maxAttempts(1).open(group.node().kv());
  }

  @ImportAutoConfiguration({KvorumAutoConfiguration.class, KvorumRecordsAutoConfiguration.class})
  static class Starter {}

  private void addBeans(GenericApplicationContext context) {
    context.getBeanFactory().registerSingleton("node", group.node());
    context.registerBean("mails", WorkQueue.class, () -> mails);
    context.registerBean("reports", WorkQueue.class, () -> reports);
  }

  private ConfigurableApplicationContext start(Class<?> service, String... arguments) {
    SpringApplication application = new SpringApplication(service, Starter.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    application.addInitializers(context -> addBeans((GenericApplicationContext) context));
    return application.run(arguments);
  }

  private static boolean hasWorkers(WorkQueue<?> queue) {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals("kvorum-queue-" + queue.name()));
  }

  private static void awaitEmpty(WorkQueue<?> queue) {
    await().atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
  }

  static class Relay {
    final Set<Mail> heard = ConcurrentHashMap.newKeySet();
    private final ApplicationEventPublisher events;

    Relay(ApplicationEventPublisher events) {
      this.events = events;
    }

    @JobHandler
    void publish(Mail mail) {
      events.publishEvent(mail);
    }

    @EventListener
    void hear(Mail mail) {
      heard.add(mail);
    }

    @EventListener
    void lastStepOfTheStart(ApplicationReadyEvent event) {
      assertThat(hasWorkers(event.getApplicationContext().getBean("mails", WorkQueue.class)))
          .isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBacklogWaitsUntilTheApplicationIsReady(boolean lazy) {
    group
        .node()
        .kv()
        .transact(tx ->
            IntStream.range(0, 100).mapToObj(i -> mails.in(tx).enqueue(new Mail(i))).toList());
    try (var service = start(Relay.class, "--spring.main.lazy-initialization=" + lazy)) {
      awaitEmpty(mails);
      assertThat(service.getBean(Relay.class).heard).hasSize(100);
    }
  }

  static class ThreadNote {
    final Set<Boolean> isVirtual = ConcurrentHashMap.newKeySet();

    @JobHandler
    void note(Mail mail) {
      isVirtual.add(Thread.currentThread().isVirtual());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void handlersFollowSpringsChoiceOfThreads(boolean virtual) {
    mails.enqueue(new Mail(1));
    try (var service = start(ThreadNote.class, "--spring.threads.virtual.enabled=" + virtual)) {
      awaitEmpty(mails);
      assertThat(service.getBean(ThreadNote.class).isVirtual).containsExactly(virtual);
    }
  }

  @Test
  void workersFollowTheirOwnContextOnly() {
    try (var service = new AnnotationConfigApplicationContext()) {
      addBeans(service);
      service.register(Relay.class, Starter.class);
      service.refresh();
      try (var child = new GenericApplicationContext(service)) {
        child.refresh();
      }
      assertThat(hasWorkers(mails)).isTrue();
      service.stop();
      assertThat(hasWorkers(mails)).isFalse();
      service.start();
      assertThat(hasWorkers(mails)).isTrue();
    }
    assertThat(hasWorkers(mails)).isFalse();
  }

  @Test
  void workersStartAgainWithoutAnEventButAfterAllOtherBeans() {
    try (var service = start(Relay.class)) {
      WorkerLifecycle workers = service.getBean(WorkerLifecycle.class);
      workers.stop();
      workers.start();
      assertThat(hasWorkers(mails)).isTrue();

      // Spring calls these two around a checkpoint of the JVM.
      Object processor = service.getBean("lifecycleProcessor");
      ReflectionTestUtils.invokeMethod(processor, "stopForRestart");
      assertThat(hasWorkers(mails)).isFalse();
      ReflectionTestUtils.invokeMethod(processor, "restartAfterStop");
      mails.enqueue(new Mail(0));
      awaitCompleted(mails);

      service.stop();
      workers.start();
      assertThat(hasWorkers(mails)).as("while the other beans are stopped").isFalse();
    }
  }

  /** Has the workers' phase, and starts after them. It calls itself running before it is. */
  static class Connection implements SmartLifecycle {
    final List<Boolean> metWorkers = new CopyOnWriteArrayList<>();
    private final BooleanSupplier hasWorkers;
    private volatile boolean isRunning;

    Connection(BooleanSupplier hasWorkers) {
      this.hasWorkers = hasWorkers;
    }

    @Override
    public void start() {
      isRunning = true;
      metWorkers.add(hasWorkers.getAsBoolean());
    }

    @Override
    public void stop() {
      isRunning = false;
    }

    @Override
    public boolean isRunning() {
      return isRunning;
    }
  }

  /* Spring 6 has no restart(). */
  static Stream<String> restarts() {
    boolean hasRestart = ClassUtils.hasMethod(ConfigurableApplicationContext.class, "restart");
    return Stream.of("stop start", "restart", "pause restart", "stopForRestart restartAfterStop")
        .filter(calls -> hasRestart || !calls.endsWith("restart"));
  }

  @ParameterizedTest
  @MethodSource("restarts")
  void workersStartAfterALaterBeanOfTheirPhase(String calls) {
    Connection connection = new Connection(() -> hasWorkers(mails));
    try (var service = new AnnotationConfigApplicationContext()) {
      addBeans(service);
      service.register(Relay.class, Starter.class);
      service.addBeanFactoryPostProcessor(beans -> beans.registerSingleton("last", connection));
      service.refresh();
      Object callee =
          calls.contains("ForRestart") ? service.getBean("lifecycleProcessor") : service;
      for (int round = 0; round < 2; round++) {
        for (String call : calls.split(" ", -1)) {
          ReflectionTestUtils.invokeMethod(callee, call);
        }
        await().atMost(PATIENCE).until(() -> hasWorkers(mails));
      }
    }
    assertThat(connection.metWorkers).containsExactly(false, false, false);
  }

  static class FailingListener {
    @EventListener
    void announce(ContextStartedEvent event) {
      if (ClassUtils.hasMethod(ConfigurableApplicationContext.class, "restart")) {
        WorkQueue<?> mails = event.getApplicationContext().getBean("mails", WorkQueue.class);
        await("no job runs before the service's listeners")
            .during(Duration.ofMillis(500))
            .until(() -> !hasWorkers(mails));
      }
      throw new IllegalStateException("the chat server is down");
    }
  }

  @Test
  void workersStartAgainAlthoughAListenerOfTheServiceFails() {
    try (var service = new AnnotationConfigApplicationContext()) {
      service.register(FailingListener.class);
      addBeans(service);
      service.register(Relay.class, Starter.class);
      service.refresh();
      boolean hasRestart = ClassUtils.hasMethod(ConfigurableApplicationContext.class, "restart");
      if (!hasRestart) {
        service.stop();
      }

      assertThatThrownBy(
              () -> ReflectionTestUtils.invokeMethod(service, hasRestart ? "restart" : "start"))
          .hasMessage("the chat server is down");

      await().atMost(PATIENCE).until(() -> hasWorkers(mails));
    }
  }

  @Test
  void workersStartAgainAfterTheServiceHasCalledSpringsProcessor() {
    try (var service = new AnnotationConfigApplicationContext()) {
      addBeans(service);
      service.register(Relay.class, Starter.class);
      service.refresh();
      Object processor = service.getBean("lifecycleProcessor");
      boolean hasRestart = ClassUtils.hasMethod(processor.getClass(), "onRestart");

      for (String call : hasRestart ? List.of("onRestart") : List.of("stop", "start")) {
        ReflectionTestUtils.invokeMethod(processor, call);
      }

      await().atMost(PATIENCE).until(() -> hasWorkers(mails));
    }
  }

  @Test
  void workersStartAgainAfterTheServiceHasStoppedThemWithACallback() {
    try (var service = new AnnotationConfigApplicationContext()) {
      addBeans(service);
      service.register(Relay.class, Starter.class);
      service.refresh();
      SmartLifecycle workers = service.getBean(WorkerLifecycle.class);
      workers.stop(() -> assertThat(hasWorkers(mails)).isFalse());

      workers.start();

      assertThat(hasWorkers(mails)).isTrue();
    }
  }

  static class Scheduling {
    @Bean
    WorkQueue<Report> scheduled(@Value("${queue}") String name) {
      return WorkQueue.builder(name, Report.class)
          .recurring("hourly", Schedule.every(Duration.ofHours(1)), new Report(0))
          .open(group.node().kv());
    }

    @Bean
    @Lazy
    WorkQueue<Report> unused() {
      throw new IllegalStateException("it must stay lazy");
    }
  }

  static class SchedulingAndHandling extends Scheduling {
    @JobHandler
    void send(Mail mail) {}
  }

  @Test
  void aLazyServiceWithAHandlerDeclaresTheRecurringJobsOfItsOtherQueues() {
    String[] lazy = {"--spring.main.lazy-initialization=true", "--queue=" + reports.name()};
    start(Scheduling.class, lazy).close();
    assertThat(reports.nextOccurrences()).isEmpty();
    start(SchedulingAndHandling.class, lazy).close();
    assertThat(reports.nextOccurrences()).containsOnlyKeys("hourly");
  }

  @Test
  void anInstanceCanRunWithoutWorkers() {
    try (var _ = start(Relay.class, "--kvorum.jobs.enabled=false")) {
      assertThat(hasWorkers(mails)).isFalse();
    }
  }

  /** Has both kinds of workers, each with an idle thread. */
  static class Busy {
    final CountDownLatch begun = new CountDownLatch(2);
    final ListAppender<ILoggingEvent> log = new ListAppender<>();
    final Semaphore mayEnd = new Semaphore(0);
    final List<String> steps = new CopyOnWriteArrayList<>();

    @JobHandler(threads = 2)
    void send(Mail mail) throws InterruptedException {
      run();
    }

    @Bean
    Workers reporters(@Qualifier("reports") WorkQueue<?> reports) {
      log.start(); // here, because each start of an application resets the logging
      ((Logger) LoggerFactory.getLogger(RecordBeans.class)).addAppender(log);
      return reports.work(2, job -> run());
    }

    private void run() throws InterruptedException {
      begun.countDown();
      mayEnd.acquire();
      steps.add("job");
    }

    /** The first moment at which a bean can stop; Spring's executors do. */
    @EventListener(ContextClosedEvent.class)
    void stop() {
      steps.add("stop");
    }
  }

  @Test
  void allWorkersStopClaimingAtOnceAndFinishBeforeOtherBeansStop() throws Exception {
    mails.enqueue(new Mail(0));
    reports.enqueue(new Report(0));
    try (var service = start(Busy.class, "--kvorum.jobs.grace-period=2m")) {
      Busy busy = service.getBean(Busy.class);
      busy.begun.await();
      Thread closing = new Thread(service::close);
      closing.start();
      await().atMost(PATIENCE).until(() -> closing.getState() == Thread.State.TIMED_WAITING);
      mails.enqueue(new Mail(1));
      reports.enqueue(new Report(1));
      await()
          .during(Duration.ofMillis(500))
          .atMost(PATIENCE)
          .until(() -> busy.mayEnd.getQueueLength() == 2);
      busy.mayEnd.release(4);
      closing.join();

      assertThat(busy.steps).containsExactly("job", "job", "stop");
      assertThat(List.of(mails, reports)).allMatch(queue -> queue.statistics().depth() == 1);
      assertThat(busy.log.list)
          .singleElement()
          .asString()
          .contains("WARN", "@JobHandler", "\"reporters\"");
    }
  }

  @Test
  void aJobThatOutlastsTheGracePeriodKeepsItsAttempt() throws Exception {
    mails.enqueue(new Mail(0));
    reports.enqueue(new Report(0));
    try (var service = start(Busy.class, "--kvorum.jobs.grace-period=100ms")) {
      service.getBean(Busy.class).begun.await();
    }
    for (WorkQueue<?> queue : List.of(mails, reports)) {
      assertThat(queue.statistics().depth()).isOne();
      assertThat(queue.statistics().running()).isZero();
    }
  }

  abstract static class Generic<J> {
    @JobHandler(queue = "${queue}")
    void handle(Job<J> job) throws IOException {}
  }

  static class Advised extends Generic<Report> {
    @Bean
    static BeanPostProcessor advice() {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
          if (!(bean instanceof Advised)) {
            return bean;
          }
          ProxyFactory proxy = new ProxyFactory(bean);
          proxy.addAdvice(
              (MethodInterceptor)
                  call -> {
                    throw new IOException("from the advice");
                  });
          return proxy.getProxy();
        }
      };
    }
  }

  @Test
  void aHandlerIsCalledThroughItsProxyAndADeadLetterShowsItsException() {
    reports.enqueue(new Report(0));
    try (var _ = start(Advised.class, "--queue=" + reports.name())) {
      awaitEmpty(reports);
    }
    assertThat(reports.deadLetters().page(null, 1).items().get(0).error())
        .startsWith("java.io.IOException: from the advice");
  }

  @Test
  void aHandlerMayBeInAnyPackage() {
    mails.enqueue(new Mail(0));
    try (var _ = start(Reminders.class, "--queue=" + mails.name())) {
      awaitCompleted(mails);
    }
  }

  private static void awaitCompleted(WorkQueue<?> queue) {
    awaitEmpty(queue);
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  interface Mailer {
    void send(Mail mail);
  }

  static class Smtp implements Mailer {
    @Override
    @JobHandler
    public void send(Mail mail) {}
  }

  /** Notes the names of the methods that are called through it. */
  private static Object proxy(Object target, boolean isSubclass, List<String> calls) {
    ProxyFactory proxy = new ProxyFactory(target);
    proxy.setProxyTargetClass(isSubclass);
    proxy.addAdvice(
        (MethodInterceptor)
            call -> {
              calls.add(call.getMethod().getName());
              return call.proceed();
            });
    return proxy.getProxy();
  }

  private static BeanPostProcessor replacing(String name, UnaryOperator<Object> replacement) {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String beanName) {
        return beanName.equals(name) ? replacement.apply(bean) : bean;
      }
    };
  }

  static class Hidden {
    static final List<String> CALLS = new CopyOnWriteArrayList<>();

    @Bean
    Mailer mailer() {
      return new Smtp();
    }

    @Bean
    static BeanPostProcessor twoProxies() {
      return replacing("mailer", bean -> proxy(proxy(bean, false, CALLS), false, CALLS));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHandlerBehindAnInterfaceRunsOnceItsBeanExists(boolean lazy) {
    Hidden.CALLS.clear();
    mails.enqueue(new Mail(0));
    try (var service = start(Hidden.class, "--spring.main.lazy-initialization=" + lazy)) {
      assertThat(service.getBeanFactory().containsSingleton("mailer")).isEqualTo(!lazy);
      var _ = service.getBean(Mailer.class);
      awaitCompleted(mails);
      assertThat(Hidden.CALLS).containsExactly("send", "send");
    }
  }

  @Test
  void aHandlerThatALazyBeanHidesRuns() {
    mails.enqueue(new Mail(0));
    try (var _ = start(LazyBeans.Hiding.class, "--queue=" + mails.name())) {
      awaitCompleted(mails);
    }
  }

  @Test
  void otherLazyBeansStayLazy() {
    Map.of(
            LazyBeans.Printing.class, true,
            LazyBeans.TwoMailers.class, true,
            LazyBeans.Hiding.class, false)
        .forEach((type, runsJobs) -> {
          try (var service =
              start(type, "--queue=" + mails.name(), "--kvorum.jobs.enabled=" + runsJobs)) {
            assertThat(service.getBeanFactory().getSingletonNames())
                .doesNotContain("printer", "spare", "mailer");
          }
        });
  }

  static class Wrapped {
    @Bean
    Smtp smtp() {
      return new Smtp();
    }

    @Bean
    Object wrapper(Smtp smtp) {
      return proxy(smtp, false, new CopyOnWriteArrayList<>());
    }
  }

  @Test
  void aProxyOfAHandlersBeanIsNoSecondHandler() {
    mails.enqueue(new Mail(0));
    try (var _ = start(Wrapped.class)) {
      awaitCompleted(mails);
    }
  }

  static class LazyAndInvalid {
    @Bean
    @Lazy
    Object late() {
      return new NoParameter();
    }
  }

  @Test
  void anInvalidHandlerThatAppearsAfterTheStartIsAProblem() {
    try (var service = start(LazyAndInvalid.class)) {
      WorkerLifecycle workers = service.getBean(WorkerLifecycle.class);
      assertThat(workers.problems()).isEmpty();
      var _ = service.getBean("late");
      await().atMost(PATIENCE).until(() -> !workers.problems().isEmpty());
      assertThat(workers.problems()).singleElement().asString().contains("NoParameter.send");
    }
  }

  static class FinalHandler {
    @JobHandler
    final void send(Mail mail) {}
  }

  static class Final {
    @Bean
    FinalHandler handler() {
      return new FinalHandler();
    }

    @Bean
    static BeanPostProcessor subclass() {
      return replacing("handler", bean -> proxy(bean, true, new CopyOnWriteArrayList<>()));
    }
  }

  @Test
  void aFinalHandlerWithoutAProxyRuns() {
    mails.enqueue(new Mail(0));
    try (var _ = start(FinalHandler.class)) {
      awaitCompleted(mails);
    }
  }

  /** Completes a mail's job at the place in a database transaction that its number names. */
  static class Booking {
    static final int INSIDE = 0;
    static final int CAUGHT = 1;
    static final int READ_ONLY = 2;
    static final int AFTER_COMMIT = 3;
    static final int IN_NEW_AFTER_COMMIT = 4;
    static final int AFTER = 5;

    final Set<Integer> completed = ConcurrentHashMap.newKeySet();

    @JobHandler
    void book(Job<Mail> job) {
      int place = job.payload().number();
      Runnable complete = () -> job.complete(tx -> completed.add(place));
      TransactionTemplate database =
          new TransactionTemplate(
              new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
      database.setReadOnly(place == READ_ONLY);
      database.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
      database.executeWithoutResult(status -> {
        switch (place) {
          case INSIDE, READ_ONLY -> complete.run();
          case CAUGHT -> assertThatThrownBy(complete::run).isNotNull();
          case AFTER_COMMIT -> afterCommit(complete);
          case IN_NEW_AFTER_COMMIT ->
              afterCommit(() -> database.executeWithoutResult(next -> complete.run()));
          default -> {}
        }
      });
      if (place == AFTER) {
        complete.run();
      }
    }

    private static void afterCommit(Runnable action) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              action.run();
            }
          });
    }
  }

  @Test
  void aJobCannotBeCompletedWhileItsDatabaseTransactionMayFail() {
    IntStream.rangeClosed(Booking.INSIDE, Booking.AFTER)
        .mapToObj(Mail::new)
        .forEach(mails::enqueue);
    try (var service = start(Booking.class)) {
      awaitEmpty(mails);

      assertThat(service.getBean(Booking.class).completed)
          .containsExactlyInAnyOrder(Booking.READ_ONLY, Booking.AFTER_COMMIT, Booking.AFTER);
      assertThat(mails.deadLetters().page(null, 9).items())
          .hasSize(3)
          .allMatch(dead -> dead.error().contains("inside a Spring transaction"));
    }
  }

  static class Box<T> {
    @JobHandler
    void take(T payload) {}
  }

  static class JobBox<T> {
    @JobHandler
    void take(Job<T> job) {}
  }

  static class Boxes {
    @Bean
    Box<Mail> mailBox() {
      return new Box<>();
    }

    @Bean
    JobBox<Report> reportBox() {
      return new JobBox<>();
    }
  }

  @Test
  void aBeansDeclarationGivesAGenericHandlerItsPayload() {
    mails.enqueue(new Mail(0));
    reports.enqueue(new Report(0));
    try (var _ = start(Boxes.class)) {
      awaitCompleted(mails);
      awaitCompleted(reports);
    }
  }

  static class Task implements Runnable {
    @Override
    public void run() {}

    @JobHandler
    void send(Mail mail) {}
  }

  static class NotInTheInterface {
    @Bean
    Object handler() {
      return proxy(new Task(), false, new CopyOnWriteArrayList<>());
    }
  }

  static class ReturnsFuture {
    @JobHandler
    Future<Mail> send(Mail mail) {
      return CompletableFuture.completedFuture(mail);
    }
  }

  static class Asynchronous {
    @Async
    @JobHandler
    void send(Mail mail) {}
  }

  static class NoParameter {
    @JobHandler
    void send() {}
  }

  static class NoThreads {
    @JobHandler(threads = 0)
    void send(Mail mail) {}
  }

  static class AnyQueue {
    @JobHandler
    void send(Job<?> job) {}
  }

  static class Twice {
    @JobHandler
    void send(Mail mail) {}

    @JobHandler
    void archive(Mail mail) {}
  }

  @Scope("prototype")
  static class Prototype {
    @JobHandler
    void send(Mail mail) {}
  }

  @Test
  void anInvalidHandlerFailsTheStart() {
    Map.of(
            ReturnsFuture.class, "ReturnsFuture.send must return void",
            Asynchronous.class, "neither @Async",
            NoParameter.class, "must have one parameter",
            NoThreads.class, "between 1 and 1024 threads",
            AnyQueue.class, "the annotation's queue attribute",
            Twice.class, "handles the same queue as",
            Prototype.class, "singleton",
            Final.class, "FinalHandler.send must be public and not final",
            NotInTheInterface.class, "Task.send",
            Advised.class, "needs one WorkQueue bean of Report")
        .forEach((service, message) ->
            assertThatThrownBy(() -> start(service, "--queue=" + mails.name()))
                .isInstanceOf(InvalidArgumentException.class)
                .hasMessageContaining(message));
    assertThatThrownBy(() -> start(Relay.class, "--kvorum.jobs.grace-period=-1s"))
        .hasMessageContaining("kvorum.jobs.grace-period must be between");
  }
}
