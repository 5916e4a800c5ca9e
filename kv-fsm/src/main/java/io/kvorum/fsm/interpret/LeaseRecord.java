// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.fsm.wire.LeaseState;
import io.kvorum.fsm.wire.LeaseState.Notice;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A lease while one commit changes it. The fields are those of {@link LeaseState}. */
final class LeaseRecord {

  final UUID id;
  final long timeToLiveMillis;
  final String owner;
  long expireAt;
  long dueTs;
  long sequence;
  int keys;
  private final Map<UUID, Notice> notices = new LinkedHashMap<>();

  LeaseRecord(UUID id, LeaseState state) {
    this.id = id;
    this.timeToLiveMillis = state.timeToLiveMillis();
    this.owner = state.owner();
    this.expireAt = state.expireAt();
    this.dueTs = state.dueTs();
    this.sequence = state.sequence();
    this.keys = state.keys();
    state.notices().forEach(notice -> notices.put(notice.state().entry(), notice));
  }

  boolean hasEnded() {
    return expireAt == 0;
  }

  /** Tells the owner the new state of an entry, in place of an earlier notice. */
  void notice(StepResult state) {
    notices.put(state.entry(), new Notice(state, sequence + 1));
  }

  /** The result of a step tells the state of this entry. */
  void dropNotice(UUID entry) {
    notices.remove(entry);
  }

  /** The owner has the reply to this request. */
  void acknowledge(long answered) {
    notices.values().removeIf(notice -> notice.sequence() <= answered);
  }

  List<StepResult> notices() {
    return notices.values().stream().map(Notice::state).toList();
  }

  LeaseState state() {
    return new LeaseState(
        timeToLiveMillis, owner, expireAt, dueTs, sequence, keys, List.copyOf(notices.values()));
  }
}
