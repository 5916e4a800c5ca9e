// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.internal.call.Daemons;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Lets SIGTERM end a start that waits for the cluster. Spring's shutdown hook waits until all beans
 * are created, and a node or a table may wait for minutes.
 *
 * <p>The starting thread is interrupted only while it waits inside Kvorum. Other work of the
 * service, such as a database migration, finishes as Spring intends.
 */
final class StartupInterrupter
    implements BeanFactoryPostProcessor,
        ApplicationContextAware,
        ApplicationListener<ContextRefreshedEvent>,
        DisposableBean {

  private static final Pattern LIBRARY = Pattern.compile("io\\.kvorum\\.(api|raft|records)\\..*");
  private static final Pattern JDK = Pattern.compile("(java|jdk|sun)\\..*");
  private static final long POLL_MILLIS = 100;

  private final Thread starting = Thread.currentThread();
  private final CountDownLatch ended = new CountDownLatch(1);

  /* The hook itself must not wait: the starting thread may be the one that called System.exit. */
  private final Thread hook =
      Daemons.thread(
          "kvorum-shutdown-hook",
          Daemons.OWN_LOADER,
          () ->
              Daemons.thread("kvorum-startup-interrupter", Daemons.OWN_LOADER, this::interruptWaits)
                  .start());

  private volatile @Nullable ApplicationContext context;

  @Override
  public void setApplicationContext(ApplicationContext context) {
    this.context = context;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException shutdownInProgress) {
      hook.start();
    }
  }

  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    if (event.getApplicationContext().equals(context)) { // a child's events arrive, too
      destroy();
    }
  }

  @Override
  public void destroy() {
    ended.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shutdownInProgress) {
      // The hook has run, and the latch ends its thread.
    }
  }

  private void interruptWaits() {
    try {
      while (!ended.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        if (waitsInLibrary()) {
          starting.interrupt();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean waitsInLibrary() {
    return starting.getState() != Thread.State.RUNNABLE
        && Stream.of(starting.getStackTrace())
            .map(StackTraceElement::getClassName)
            .dropWhile(JDK.asMatchPredicate())
            .limit(1)
            .anyMatch(LIBRARY.asMatchPredicate());
  }
}
