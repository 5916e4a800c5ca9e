// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.KeyOwner.Kind;
import io.kvorum.fsm.interpret.OwnerRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which one owner may use its keys. They read, and change nothing.
 *
 * <ol>
 *   <li>An owner without keys is in nobody's way.
 *   <li>Nothing new lies within a table, a queue or a prefix of Kvorum.
 *   <li>Nothing new lies within a map, and no new map lies around another owner.
 *   <li>Owners that both were stored before they entered go on, although they overlap. Within a
 *       table or queue, that holds only for a counter or sequence whose key cannot be the table's.
 *   <li>The components of a record stay at their places.
 * </ol>
 *
 * @param register null to judge by the keys alone
 */
record Admission(OwnerEntry asker, StoredKeys keys, @Nullable StoredOwners register) {

  /** A map that begins with the keys of so many strangers counts as having none of its own. */
  private static final int MOST_STRANGERS = 1_000;

  /**
   * That the owner may use its keys.
   *
   * @param entry what the register must hold before it writes
   * @param empty some of the entries that must leave before that
   */
  record Verdict(OwnerEntry entry, List<OwnerEntry> empty) {}

  /**
   * @param known the register's entry for the same keys
   * @throws InvalidArgumentException if the owner may not use its keys
   */
  Verdict judge(@Nullable OwnerEntry known) {
    byte[] first = keys.first(asker.keys());
    List<OwnerEntry> empty = new ArrayList<>();
    if (known != null && first == null && mustLeave(known)) {
      empty.add(known);
    } else if (known != null) {
      checkPlaces(known);
    }
    boolean overlaps = known != null && known.overlaps();
    if (asker.kind() != Kind.OVERLAPPING) {
      overlaps |= checkOuter(first != null, empty);
      overlaps |= checkInner(first, empty);
    }
    KeyOwner owner = known == null ? asker.owner() : known.joinedBy(asker.owner());
    boolean isInherited = first != null && (known == null || known.isInherited());
    return new Verdict(new OwnerEntry(owner, isInherited, overlaps, false, 0), empty);
  }

  private boolean mustLeave(OwnerEntry known) {
    return asker.isTableOrQueue() || known.misplacedBy(asker.owner()).isPresent();
  }

  /** Refuses records whose components the stored ones have at other places. */
  void checkPlaces(OwnerEntry known) {
    Optional<String> component = known.misplacedBy(asker.owner());
    if (component.isPresent()) {
      throw new InvalidArgumentException(
          asker.describe()
              + " has stored the record component "
              + component.get()
              + " at another place, so its entries would be misread. Restore the order of the"
              + " components, or copy the entries to a new map");
    }
  }

  /* Returns whether it goes on within another owner. */
  private boolean checkOuter(boolean hasKeys, List<OwnerEntry> empty) {
    boolean overlaps = checkTable(hasKeys);
    for (OwnerEntry outer : registered(asker.name()).filter(this::isStrangerAround).toList()) {
      if (hasKeys && outer.isInherited()) {
        overlaps = true;
      } else if (keys.hasKeys(outer)) {
        throw overlap(outer, asker);
      } else {
        empty.add(outer);
      }
    }
    return overlaps;
  }

  private boolean isStrangerAround(OwnerEntry holder) {
    return !isOfSameKeys(holder) && !holder.hasOneKey() && !holder.sharesWith(asker);
  }

  /* Returns whether it goes on within a table or queue. */
  private boolean checkTable(boolean hasKeys) {
    Optional<OwnerEntry> fixed =
        asker.isTableOrQueue() ? Optional.empty() : keys.holding(asker.name());
    if (fixed.isPresent() && !(hasKeys && StoredKeys.liesBeside(asker, fixed.get()))) {
      throw overlap(fixed.get(), asker);
    }
    return fixed.isPresent();
  }

  /* Returns whether it goes on around another owner. */
  private boolean checkInner(byte @Nullable [] first, List<OwnerEntry> empty) {
    if (asker.hasOneKey()) {
      return false;
    }
    Optional<OwnerEntry> inner =
        StoredKeys.kvorumWithin(asker.keys())
            .findFirst()
            .or(() ->
                first == null ? Optional.empty() : strangers().filter(keys::hasKeys).findFirst());
    byte[] key = first;
    for (int passed = 0; key != null && passed < MOST_STRANGERS; passed++) {
      Optional<OwnerEntry> holder = innerHolding(key);
      if (holder.isEmpty()) {
        return inner.isPresent(); // a key of its own, so it is not new
      } else if (asker.sharesWith(holder.get())) {
        break; // of counters there may be millions
      }
      inner = inner.or(() -> holder);
      key = keys.first(KeyRange.of(holder.get().keys().end(), asker.keys().end()));
    }
    if (inner.isPresent()) {
      throw overlap(asker, inner.get());
    }
    strangers().limit(OwnerRecords.PAGE - empty.size()).forEach(empty::add);
    return false;
  }

  /**
   * Refuses to remove all keys of a map while some of them are another owner's.
   *
   * @param unregistered further owners, anywhere in the store
   */
  void checkRemovable(Stream<OwnerEntry> unregistered) {
    if (asker.kind() != Kind.OVERLAPPING) {
      var _ = checkTable(false);
    }
    Optional<OwnerEntry> inner =
        StoredKeys.kvorumWithin(asker.keys())
            .findFirst()
            .or(() ->
                Stream.concat(within(), unregistered.filter(this::isInner))
                    .filter(one -> asker.kind() != Kind.NUMBERS || one.kind() != Kind.COUNTER)
                    .filter(keys::hasKeys)
                    .findFirst())
            .or(() -> keys.holding(asker.name()).filter(this::isOfSameKeys))
            .or(() -> keys.tableWithin(asker.name()));
    if (inner.isPresent()) {
      throw new InvalidArgumentException(
          "cannot remove all entries of "
              + asker.describe()
              + ", because "
              + inner.get().describe()
              + " lies within its prefix. If that prefix lacks a separator, as in \"cart/1/\", add"
              + " one. To remove some entries, open it with overlappingMap and call"
              + " entries().filter(...).removeAll(). deletePrefix removes the keys of all owners"
              + " within a prefix");
    }
  }

  private Optional<OwnerEntry> innerHolding(byte[] key) {
    return registered(key)
        .filter(this::isInner)
        .findFirst()
        .or(() -> keys.holding(key).filter(this::isInner));
  }

  private boolean isInner(OwnerEntry other) {
    return asker.keys().contains(other.name()) && !isOfSameKeys(other);
  }

  private boolean isOfSameKeys(OwnerEntry other) {
    return other.keys().equals(asker.keys());
  }

  private Stream<OwnerEntry> strangers() {
    return within().filter(inner -> !asker.sharesWith(inner));
  }

  private Stream<OwnerEntry> within() {
    return register == null ? Stream.empty() : register.within(asker.name());
  }

  private Stream<OwnerEntry> registered(byte[] key) {
    return register == null ? Stream.empty() : register.holding(key);
  }

  private static InvalidArgumentException overlap(OwnerEntry outer, OwnerEntry inner) {
    return new InvalidArgumentException(
        inner.describe()
            + " lies within "
            + outer.describe()
            + ", so they would share keys. Choose names of which neither begins with the other, and"
            + " end each prefix with a separator, as in \"cart/1/\". To share keys on purpose, or to"
            + " copy them apart, open the map with overlappingMap");
  }
}
