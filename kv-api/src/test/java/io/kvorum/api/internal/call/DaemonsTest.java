// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import javax.security.auth.Subject;
import org.junit.jupiter.api.Test;

class DaemonsTest {

  private static <T> FutureTask<T> inDaemon(Callable<T> question) {
    FutureTask<T> answer = new FutureTask<>(question);
    Daemons.start("asked", answer);
    return answer;
  }

  @Test
  @SuppressWarnings({"ThreadLocalUsage", "ThreadPriorityCheck"})
  void aThreadHasNeitherTheValuesNorTheGroupNorThePriorityOfItsCreator() throws Exception {
    InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();
    Callable<String> inherited =
        () -> {
          Thread own = Thread.currentThread();
          return tenant.get() + " " + own.getThreadGroup().getName() + " " + own.getPriority();
        };
    FutureTask<String> found =
        new FutureTask<>(() -> {
          tenant.set("ann");
          return inDaemon(inherited).get();
        });
    Thread creator = new Thread(new ThreadGroup("requests"), found);
    creator.setPriority(Thread.MIN_PRIORITY);
    creator.start();

    assertThat(found.get()).isEqualTo("null system " + Thread.NORM_PRIORITY);
  }

  @Test
  void aThreadDoesNotRunAsTheSubjectOfItsCreator() throws Exception {
    Callable<Boolean> hasSubject = () -> Subject.current() != null;

    assertThat(Subject.callAs(new Subject(), hasSubject)).isTrue();
    assertThat(Subject.callAs(new Subject(), () -> inDaemon(hasSubject)).get()).isFalse();
  }
}
