// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.QueueHook;
import java.util.Set;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Keeps the jobs of queue beans from being completed before the commit of their work. */
final class SpringTransactions implements BeanPostProcessor {

  private static final Set<String> BEGIN_TRANSACTIONS =
      Set.of(TransactionAspectSupport.class.getName(), TransactionTemplate.class.getName());

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    QueueHook<WorkQueue<?>> hook =
        bean instanceof WorkQueue<?> queue ? WorkQueue.hookOf(queue) : null;
    if (hook != null) {
      hook.setCompletionCheck(SpringTransactions::refuseIfOpen);
    }
    return bean;
  }

  private static void refuseIfOpen() {
    if (TransactionSynchronizationManager.isActualTransactionActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && !hasEnded()) {
      throw new IllegalStateException(
          "job.complete was called inside a Spring transaction, and the job would be lost if that"
              + " transaction failed. Let a @Transactional handler return instead, which completes"
              + " the job after the commit, or call job.complete after the transaction");
    }
  }

  /*
   * Spring calls a transaction active until its callbacks after the commit have run. Such a callback
   * may begin another transaction, so the innermost call decides.
   */
  private static boolean hasEnded() {
    return StackWalker.getInstance()
        .walk(calls ->
            calls
                .takeWhile(call -> !BEGIN_TRANSACTIONS.contains(call.getClassName()))
                .anyMatch(SpringTransactions::runsCallbacksAfterTheEnd));
  }

  private static boolean runsCallbacksAfterTheEnd(StackWalker.StackFrame call) {
    return call.getClassName().equals(AbstractPlatformTransactionManager.class.getName())
        && call.getMethodName().startsWith("triggerAfter");
  }
}
