// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.PrivilegedAction;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import javax.security.auth.Subject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;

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
  @EnabledForJreRange(maxVersion = 22, disabledReason = "later JDKs refuse getSubject")
  @SuppressWarnings({"removal", "deprecation"})
  void aThreadDoesNotRunAsTheSubjectOfItsCreator() throws Exception {
    Callable<Boolean> hasSubject =
        () -> Subject.getSubject(java.security.AccessController.getContext()) != null;
    PrivilegedAction<FutureTask<Boolean>> ask = () -> inDaemon(hasSubject);

    assertThat(Subject.doAs(new Subject(), ask).get()).isFalse();
  }
}
