// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.spring.JobHandler;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Service;

/** Turns the outbox into Spring events. The events of one order arrive in order, at least once. */
@Service
class OutboxRelay {

  private final ApplicationEventPublisher listeners;

  OutboxRelay(ApplicationEventPublisher listeners) {
    this.listeners = listeners;
  }

  @JobHandler
  void publish(Order.Event event) {
    listeners.publishEvent(event);
  }
}
