// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The lease in the state machine of one group. One batch is under way at a time, so a busy lease
 * sends few large batches and needs no place among the writes in flight. Each batch renews the
 * lease.
 */
final class LogChannel implements Channel {

  private static final int BATCH_BYTES = 256 * 1024;

  /*
   * Bounds of a batch's timeout. The timeout of the store's calls is not used: it may be too short.
   */
  private static final Duration SHORTEST = Duration.ofSeconds(2);
  private static final Duration LONGEST = Duration.ofSeconds(30);

  private final LeaseRenewer renewer;
  private final LeaseLog log;
  private final String group;
  private final Duration timeout;
  private final Deque<Entry> queue = new ArrayDeque<>();

  private UUID lease = UUID.randomUUID();
  private Validity validity;
  private long sequence;
  private long acknowledged;
  private HostTime confirmedSent;
  private boolean isUnderWay;
  private boolean wantsRenewal;

  /** The disk is low: the next batch renews and releases only, so that it is accepted. */
  private boolean addsNothing;

  LogChannel(LeaseRenewer renewer, LeaseLog log, String group) {
    this.renewer = renewer;
    this.log = log;
    this.group = group;
    this.confirmedSent = renewer.now();
    this.validity = new Validity(renewer::now);
    Duration half = renewer.timeToLive.dividedBy(2);
    this.timeout = Collections.min(List.of(Collections.max(List.of(half, SHORTEST)), LONGEST));
  }

  @Override
  public void add(Entry entry) {
    queue.add(entry);
    if (queue.size() == 1 && !isUnderWay) {
      renewer.run(this::send); // after what is waiting for the thread, which may add more
    }
  }

  /** Renews the lease if that is due; called while the channel has entries. */
  void renew(HostTime now) {
    if (!isUnderWay && renewer.isRenewalDue(confirmedSent, now)) {
      wantsRenewal = true;
      send();
    }
  }

  boolean isUnderWay() {
    return isUnderWay;
  }

  /** Ends a lease that has no entries left in this group. If that fails, its record expires. */
  void endEmpty() {
    if (acknowledged != 0 && renewer.entriesOf(this).isEmpty()) {
      LeaseBatch end = batch(List.of(), true);
      beginAnew();
      CompletableFuture<?> _ = LeaseRenewer.caught(() -> log.submit(group, end, timeout));
    }
  }

  private LeaseBatch batch(List<LeaseStep> steps, boolean ends) {
    long millis = renewer.timeToLive.toMillis();
    return new LeaseBatch(lease, ++sequence, acknowledged, millis, renewer.origin, steps, ends);
  }

  private void send() {
    if (isUnderWay) {
      return;
    }
    List<Entry> entries = new ArrayList<>();
    List<LeaseStep> steps = new ArrayList<>();
    List<Entry> ending = new ArrayList<>();
    take(entries, steps, renewer.isEnding() ? ending : null);
    boolean ends =
        renewer.isEnding() && queue.isEmpty() && !(entries.isEmpty() && ending.isEmpty());
    if (!ends) {
      queue.addAll(ending);
      ending.clear();
    }
    if (entries.isEmpty() && !ends && !wantsRenewal) {
      if (addsNothing) {
        addsNothing = false;
        send();
      }
      return;
    }
    LeaseBatch batch = batch(steps, ends);
    HostTime sent = renewer.now();
    isUnderWay = true;
    wantsRenewal = false;
    addsNothing = false;
    entries.addAll(ending);
    CompletableFuture<?> _ =
        LeaseRenewer.caught(() -> log.submit(group, batch, timeout))
            .whenComplete(
                (reply, error) -> renewer.run(() -> ended(batch, entries, sent, reply, error)));
  }

  /*
   * Moves entries from the queue into a batch. Entries that the end of the lease removes need no
   * step, and are added to the list "ending" if that list is not null.
   */
  private void take(List<Entry> entries, List<LeaseStep> steps, @Nullable List<Entry> ending) {
    long bytes = 0;
    for (int left = queue.size(); left > 0; left--) {
      Entry entry = queue.remove();
      if (!renewer.has(entry)) {
        continue;
      } else if (ending != null && entry.isAttached) {
        ending.add(entry);
        continue;
      }
      LeaseStep step = entry.isLeaving ? entry.leave() : entry.stay();
      bytes += bytesOf(step);
      if (steps.size() == LeaseBatch.MAX_STEPS || (bytes > BATCH_BYTES && !steps.isEmpty())) {
        queue.addFirst(entry);
        return;
      } else if (addsNothing && step.adds()) {
        queue.add(entry);
      } else {
        entries.add(entry);
        steps.add(renewer.stepOf(entry));
      }
    }
  }

  private static long bytesOf(LeaseStep step) {
    return switch (step) {
      case LeaseStep.Announce announce -> (long) announce.key().length + announce.value().length;
      case LeaseStep.Withdraw withdraw -> (long) withdraw.key().length + withdraw.value().length;
      case LeaseStep.Acquire acquire -> 3L * (acquire.lock().length() + acquire.holder().length());
      case LeaseStep.Keep keep -> 3L * keep.lock().length();
      case LeaseStep.Release release -> 3L * release.lock().length();
    };
  }

  private void ended(
      LeaseBatch batch,
      List<Entry> entries,
      HostTime sent,
      @Nullable LeaseReply reply,
      @Nullable Throwable error) {
    if (reply == null) {
      failed(batch, entries, LeaseRenewer.cause(error));
    } else {
      switch (reply.status()) {
        case APPLIED -> applied(batch, entries, sent, reply);
        case STALE ->
            failed(
                batch,
                entries,
                new OutcomeUnknownException("the reply to a lease request was lost", null));
        case FULL ->
            failed(
                batch,
                entries,
                new OverloadedException(
                    "the group has reached its limit of leases; close unused leases", timeout));
        case ENDED -> {
          beginAnew();
          renewer.entriesOf(this).forEach(entry -> renewer.detached(entry, true));
          entries.forEach(renewer::again);
        }
      }
    }
    isUnderWay = false;
    send();
  }

  private void failed(LeaseBatch batch, List<Entry> entries, RuntimeException why) {
    renewer.noteTrouble(why);
    boolean isForAdding =
        why instanceof DiskFullException && batch.steps().stream().anyMatch(LeaseStep::adds);
    addsNothing = isForAdding;
    wantsRenewal = isForAdding && acknowledged != 0;
    for (int i = 0; i < entries.size(); i++) {
      if (isForAdding && (i >= batch.steps().size() || !batch.steps().get(i).adds())) {
        renewer.again(entries.get(i));
      } else {
        renewer.failed(entries.get(i), why);
      }
    }
    for (Entry entry : renewer.entriesOf(this)) { // this group may never report their move
      if ((!entry.isSending || entries.contains(entry)) && renewer.hasMoved(entry)) {
        entry.channel = null;
        renewer.detached(entry, false);
      }
    }
  }

  private void applied(LeaseBatch batch, List<Entry> entries, HostTime sent, LeaseReply reply) {
    acknowledged = batch.sequence();
    confirmedSent = sent;
    for (StepResult notice : reply.notices()) { // first: this renewal does not cover them
      Entry entry = renewer.find(notice.entry(), this);
      if (entry != null && notice.kind() == StepResult.Kind.DETACHED) {
        renewer.detached(entry, false);
      }
    }
    for (int i = 0; i < reply.results().size(); i++) {
      StepResult.Kind kind = reply.results().get(i).kind();
      if (kind == StepResult.Kind.DETACHED || kind == StepResult.Kind.LOST) {
        entries.get(i).detached(false);
      }
    }
    var _ = validity.renewed(sent, renewer.timeToLive, reply.commitTs());
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (i < batch.steps().size()) {
        renewer.answered(entry, batch.steps().get(i), reply.results().get(i), validity, true);
      } else if (entry.isAttached) {
        renewer.remove(entry);
      } else {
        renewer.again(entry);
      }
    }
    for (StepResult notice : reply.notices()) {
      Entry entry = renewer.find(notice.entry(), this);
      if (entry != null && notice.kind() == StepResult.Kind.HELD && !entry.isLeaving) {
        entry.answered(notice, validity);
      }
    }
    if (batch.ends()) {
      beginAnew();
    }
  }

  /* The id of a lease that has ended is not used again. */
  private void beginAnew() {
    lease = UUID.randomUUID();
    validity = new Validity(renewer::now);
    acknowledged = 0;
  }
}
