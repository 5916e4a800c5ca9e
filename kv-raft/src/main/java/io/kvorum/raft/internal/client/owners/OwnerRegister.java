// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.fsm.interpret.OwnerRecords.Head;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One store's register of owners, as a process uses it. It remembers whom it has admitted, so that
 * only an owner's first call reads or writes the register. Thread-safe.
 *
 * <p>Invariants: (1) an admission is remembered in the epoch that was read before it, so a change
 * that it has missed ends it. (2) Nothing is remembered of an owner that has neither keys nor an
 * entry, because its check has not looked at its neighbours.
 */
public final class OwnerRegister {

  private static final Logger LOG = LoggerFactory.getLogger(OwnerRegister.class);

  /** How long a process relies on its last look at the level and the revocations. */
  private static final long NODE_NANOS = MILLISECONDS.toNanos(100);

  private static final long CLIENT_NANOS = SECONDS.toNanos(60);
  private static final long CLIENT_BELOW_LEVEL_NANOS = SECONDS.toNanos(5);

  /** A new owner waits so long for the writes of an empty one that is in its way. */
  private static final long LEAVE_NANOS = MILLISECONDS.toNanos(500);

  private static final long LEVEL_POLL_NANOS = MILLISECONDS.toNanos(10);

  /** A read waits no longer for the group of the register, which may not be that of its keys. */
  private static final long CONFIRM_MILLIS = 1_000;

  /** Nor does a write to another group wait longer. It tries again after a pause. */
  private static final long AWAY_MILLIS = 3_000;

  private static final long RETRY_NANOS = SECONDS.toNanos(10);

  private static final long MAX_BYTES = 4 << 20; // of each Admitted
  private static final int OVERHEAD_BYTES = 100;

  /** The owners that were admitted for some use. One that is forgotten is checked again. */
  private record Admitted(Map<KeyOwner, Use> uses, AtomicLong bytes) {

    Admitted() {
      this(new ConcurrentHashMap<>(), new AtomicLong());
    }

    boolean has(KeyOwner owner, Use use) {
      Use known = uses.get(owner);
      return known != null && known.compareTo(use) >= 0;
    }

    void add(KeyOwner owner, Use use) {
      int size = 2 * owner.name().length() + OVERHEAD_BYTES * (1 + owner.places().size());
      if (bytes.addAndGet(size) > MAX_BYTES) {
        uses.clear();
        bytes.set(size);
      }
      uses.put(owner, use);
    }
  }

  /**
   * What this process has last seen.
   *
   * @param entered the owners with an entry, until a revocation
   * @param readers the owners without one, until any change of the register
   */
  private record Epoch(int level, Head head, Admitted entered, Admitted readers, long endsAt) {

    boolean admits(KeyOwner owner, Use use) {
      return entered.has(owner, use) || readers.has(owner, use);
    }

    /** Below the level of the register, only this process knows of the owners that it uses. */
    Stream<KeyOwner> unregistered() {
      return level < Request.OWNERS_LEVEL
          ? Stream.concat(entered.uses().keySet().stream(), readers.uses().keySet().stream())
          : Stream.empty();
    }
  }

  private final ShortLock lock = new ShortLock();
  private final GroupClient group;
  private final byte store;
  private final Scheduler scheduler;
  private volatile Epoch epoch;
  private volatile long awayUntil;

  /**
   * @param isOfGroup false for a sharded store whose keys lie in additional groups alone
   */
  public OwnerRegister(GroupClient group, boolean isOfGroup, Scheduler scheduler) {
    this.group = group;
    this.store = (byte) (isOfGroup ? 0 : 1);
    this.scheduler = scheduler;
    this.awayUntil = scheduler.nanos();
    this.epoch = new Epoch(0, Head.NONE, new Admitted(), new Admitted(), scheduler.nanos());
  }

  /** See {@link io.kvorum.api.internal.Owners#isAdmitted}. */
  public boolean isAdmitted(KeyOwner owner, Use use) {
    Epoch known = epoch;
    if (!known.admits(owner, use)) {
      return false;
    }
    boolean isFresh = !hasEnded(known);
    if (!group.isLocal()) {
      return isFresh;
    }
    return (isFresh && known.entered().has(owner, use)) || renew(group.store()).admits(owner, use);
  }

  /** See {@link io.kvorum.api.internal.Owners#keepsScale}. */
  public boolean keepsScale() {
    return epoch.level() >= Request.SCALE_LEVEL;
  }

  /**
   * See {@link io.kvorum.api.internal.Owners#admit}.
   *
   * @param kv the whole store, with this deadline
   * @param options not the default ones
   * @param isElsewhere whether the owner's keys begin in another group than the register's
   */
  public void admit(
      KeyOwner owner,
      Use use,
      ReplicatedKv kv,
      ReadOptions options,
      boolean isElsewhere,
      Deadline deadline) {
    Epoch known = use == Use.WRITE ? awaitLevel(deadline) : current(deadline);
    if (known.admits(owner, use)) {
      return;
    }
    OwnerEntry asker = new OwnerEntry(owner);
    StoredOwners register = known.level() >= Request.OWNERS_LEVEL ? stored(deadline) : null;
    Admission rules = new Admission(asker, new StoredKeys(kv, options), register);
    OwnerEntry entry = register == null ? null : register.of(asker);
    if (entry != null && entry.admits(owner)) {
      report(entry);
      known.entered().add(owner, Use.WRITE);
    } else if (use == Use.WRITE) {
      if (admitWrite(rules, entry == null, isElsewhere) && !asker.isTableOrQueue()) {
        known.entered().add(owner, use);
      }
    } else if (rules.keys().hasKeys(asker)) {
      checkRead(rules, use);
      known.readers().add(owner, use);
    }
  }

  /** See {@link io.kvorum.api.internal.Owners#checkRemovable}, and {@link #admit} for the store. */
  public void checkRemovable(KeyOwner map, ReplicatedKv kv, Deadline deadline) {
    StoredOwners register = stored(deadline);
    var _ = register.confirm(deadline);
    new Admission(new OwnerEntry(map), new StoredKeys(kv, ReadOptions.linearizable()), register)
        .checkRemovable(epoch.unregistered().map(OwnerEntry::new));
  }

  StoredOwners stored(Deadline deadline) {
    return new StoredOwners(group, store, deadline);
  }

  private static void checkRead(Admission rules, Use use) {
    StoredOwners register = rules.register();
    if (register != null && rules.keys().options() instanceof ReadOptions.Linearizable) {
      try {
        var _ = register.confirm(register.deadline().atMost(CONFIRM_MILLIS));
      } catch (UnavailableException e) {
        LOG.debug("the register of owners may be stale", e); // the keys can be read without it
      }
    }
    OwnerEntry entry = register == null ? null : register.of(rules.asker());
    if (use == Use.GET && entry != null) {
      rules.checkPlaces(entry);
    } else if (use == Use.LIST && (entry == null || !entry.admits(rules.asker().owner()))) {
      report(rules.judge(entry).entry());
    }
  }

  /*
   * Returns false if the owner goes on without an entry. The keys of other groups stay writable while
   * the register's group has no majority, as far as a stale register allows it.
   */
  private boolean admitWrite(Admission rules, boolean isNew, boolean isElsewhere) {
    StoredOwners register = rules.register();
    if (register == null) {
      report(rules.judge(null).entry());
      return true;
    } else if (isElsewhere) {
      long millis = Math.min(AWAY_MILLIS, register.deadline().remainingMillis() / 2);
      if (scheduler.nanos() - awayUntil >= 0) {
        try {
          report(enter(rules, stored(register.deadline().atMost(millis)), isNew));
          return true;
        } catch (UnavailableException e) {
          awayUntil = scheduler.nanos() + RETRY_NANOS;
          LOG.warn("new maps and counters go on without the register of owners for now", e);
        }
      }
      if (rules.judge(register.of(rules.asker())).empty().isEmpty()) {
        return false;
      }
    }
    report(enter(rules, register, isNew));
    return true;
  }

  /* Most new owners have no neighbour, so the first try leaves the register to the log. */
  private OwnerEntry enter(Admission rules, StoredOwners register, boolean isNew) {
    OwnerEntry asker = rules.asker();
    if (isNew && !asker.isTableOrQueue()) {
      OwnerEntry alone = new Admission(asker, rules.keys(), null).judge(null).entry();
      if (register.put(0, List.of(alone))) {
        return alone;
      }
    }
    for (long pausedAfter = 0; !register.deadline().hasPassed(); ) {
      long seen = register.confirm(register.deadline());
      OwnerEntry entry = register.of(asker);
      if (entry != null && entry.admits(asker.owner())) {
        return entry;
      }
      Admission.Verdict verdict = rules.judge(entry);
      List<OwnerEntry> empty = verdict.empty();
      List<OwnerEntry> unmarked = empty.stream().filter(one -> !one.isLeaving()).toList();
      if (empty.isEmpty()) {
        if (asker.isTableOrQueue() || register.put(seen, List.of(verdict.entry()))) {
          return verdict.entry();
        }
      } else if (!unmarked.isEmpty()) {
        var _ = register.put(seen, unmarked.stream().map(one -> one.leaving(true)).toList());
      } else if (newestChangeOf(empty) > pausedAfter) {
        pausedAfter = seen;
        scheduler.pause(
            Math.min(LEAVE_NANOS, register.deadline().remainingNanos()), "while a map entered");
        var _ = renew(group.store(register.deadline()));
      } else {
        var _ = register.delete(seen, empty);
      }
    }
    throw new UnavailableException(
        asker.describe() + " timed out while it entered the register; nothing was written", null);
  }

  private static long newestChangeOf(List<OwnerEntry> entries) {
    return entries.stream().mapToLong(OwnerEntry::changedAt).max().orElse(0);
  }

  private static void report(OwnerEntry entry) {
    if (entry.overlaps()) {
      LOG.warn(
          "{} overlaps the keys of another owner. They go on because both were stored already, but"
              + " the outer one lists the inner one's keys, and cannot be cleared. Copy them apart",
          entry.describe());
    }
  }

  /* The write would wait for the floor too. A new group then has its final level. */
  private Epoch awaitLevel(Deadline deadline) {
    Epoch known = current(deadline);
    while (known.level() < FeatureLevel.FLOOR) {
      if (deadline.hasPassed()) {
        throw group
            .writes()
            .obstacleTo(FeatureLevel.FLOOR)
            .orElseGet(() -> new UnavailableException("the group is still starting", null));
      }
      scheduler.pause(LEVEL_POLL_NANOS, "while its group was starting");
      known = renew(group.store(deadline));
    }
    return known;
  }

  private Epoch current(Deadline deadline) {
    Epoch known = epoch;
    boolean isCheap = group.isLocal(); // so a first call sees a level that has just risen
    return isCheap || hasEnded(known) ? renew(group.store(deadline)) : known;
  }

  private boolean hasEnded(Epoch known) {
    return scheduler.nanos() - known.endsAt() >= 0;
  }

  private Epoch renew(StoreReader replica) {
    long began = scheduler.nanos();
    int level = epoch.level() == FeatureLevel.NEWEST ? epoch.level() : FeatureLevel.of(replica);
    return adopt(
        level, level < Request.OWNERS_LEVEL ? Head.NONE : OwnerRecords.head(replica), began);
  }

  private Epoch adopt(int seenLevel, Head seen, long began) {
    try (var _ = lock.hold()) {
      Epoch old = epoch;
      int level = Math.max(seenLevel, old.level()); // members that answer a client may lag
      Head head = seen.changedAt() > old.head().changedAt() ? seen : old.head();
      boolean hasRisen = level > old.level();
      long ofClient = level < Request.OWNERS_LEVEL ? CLIENT_BELOW_LEVEL_NANOS : CLIENT_NANOS;
      Epoch next =
          new Epoch(
              level,
              head,
              hasRisen || head.revokedAt() > old.head().revokedAt()
                  ? new Admitted()
                  : old.entered(),
              hasRisen || !head.equals(old.head()) ? new Admitted() : old.readers(),
              began + (group.isLocal() ? NODE_NANOS : ofClient));
      epoch = next;
      return next;
    }
  }
}
