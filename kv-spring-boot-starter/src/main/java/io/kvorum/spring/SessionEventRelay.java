// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Passes the events of sessions to an application context while the context runs. Other instances
 * cause events at any time, and listeners must not be called while they are made or destroyed.
 */
final class SessionEventRelay implements SmartLifecycle {

  private final ApplicationEventPublisher context;
  private volatile boolean isRunning;

  SessionEventRelay(ApplicationEventPublisher context) {
    this.context = context;
  }

  void publish(Object event) {
    if (isRunning) {
      context.publishEvent(event);
    }
  }

  /** The relay starts before the web server, and stops after it. */
  @Override
  public int getPhase() {
    return 0;
  }

  @Override
  public void start() {
    isRunning = true;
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
