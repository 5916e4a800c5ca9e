// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;

/** An {@link AuditEvent} whose origin is the code that creates it. Immutable. */
public final class CommandEvent {

  private final AuditEvent event;

  private CommandEvent(AuditEvent event) {
    this.event = event;
  }

  public static CommandEvent of(String action) {
    return new CommandEvent(AuditEvent.of(action, Origin.here()));
  }

  public CommandEvent with(String name, byte[] value) {
    return new CommandEvent(event.with(name, value));
  }

  public CommandEvent with(String name, Object value) {
    return new CommandEvent(event.with(name, value));
  }

  public CommandEvent between(long before, long after) {
    return new CommandEvent(event.between(before, after));
  }

  AuditEvent event() {
    return event;
  }
}
