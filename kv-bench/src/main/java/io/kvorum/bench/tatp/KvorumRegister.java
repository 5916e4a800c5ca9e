// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tatp;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.bench.tatp.Register.Facility;
import io.kvorum.bench.tatp.Register.Forwarding;
import io.kvorum.bench.tatp.Register.ForwardingKey;
import io.kvorum.bench.tatp.Register.NetworkAccess;
import io.kvorum.bench.tatp.Register.ServiceKey;
import io.kvorum.bench.tatp.Register.Subscriber;
import io.kvorum.bench.tpcc.Loaders;
import io.kvorum.records.Table;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The workload on Kvorum's tables. A read of one row needs no transaction. */
public final class KvorumRegister implements Register {

  private static final String BY_NUMBER = "by-number";

  private final ReplicatedKv kv;
  private final Loaders loaders;
  private final Table<Integer, Subscriber> subscribers;
  private final Table<ServiceKey, NetworkAccess> accesses;
  private final Table<ServiceKey, Facility> facilities;
  private final Table<ForwardingKey, Forwarding> forwardings;

  /** Opens the tables, and creates them if necessary. */
  public KvorumRegister(ReplicatedKv kv) {
    this.kv = kv;
    loaders = new Loaders(kv);
    subscribers =
        loaders.open(
            Subscriber.class,
            Table.builder("subscribers", Subscriber.class, "id", Integer.class)
                .uniqueIndex(BY_NUMBER, "number"));
    accesses = loaders.open("accesses", NetworkAccess.class, ServiceKey.class);
    facilities = loaders.open("facilities", Facility.class, ServiceKey.class);
    forwardings = loaders.open("forwardings", Forwarding.class, ForwardingKey.class);
  }

  @Override
  public void insert(List<? extends Record> rows) {
    loaders.insert(rows);
  }

  @Override
  public @Nullable Subscriber subscriber(int id) {
    return subscribers.get(id);
  }

  @Override
  public @Nullable Subscriber subscriberWith(String number) {
    return subscribers.getBy(BY_NUMBER, number);
  }

  @Override
  public @Nullable NetworkAccess networkAccess(ServiceKey key) {
    return accesses.get(key);
  }

  @Override
  public List<String> destinations(ServiceKey key, int startHour, int endHour) {
    return kv.transact(tx -> {
      Facility facility = facilities.in(tx).get(key);
      if (facility == null || !facility.active()) {
        return List.of();
      }
      try (Stream<KvEntry<ForwardingKey, Forwarding>> all =
          forwardings.in(tx).entries().under(key.subscriber(), key.kind()).stream()) {
        return all.map(KvEntry::getValue)
            .filter(row -> row.id().startHour() <= startHour && row.endHour() > endHour)
            .map(Forwarding::destination)
            .toList();
      }
    });
  }

  @Override
  public boolean configure(ServiceKey key, int flags, int setting) {
    return kv.transact(tx -> {
      subscribers.in(tx).update(key.subscriber(), row -> with(row, flags, row.location()));
      return facilities.in(tx).update(key, row -> with(row, setting)) != null;
    });
  }

  @Override
  public boolean relocate(String number, long location) {
    return changeOf(
        number,
        (tx, row) -> {
          subscribers.in(tx).put(with(row, row.flags(), location));
          return true;
        });
  }

  @Override
  public boolean forward(String number, int kind, int startHour, int endHour, String destination) {
    return changeOf(
        number,
        (tx, owner) -> {
          ForwardingKey key = new ForwardingKey(owner.id(), kind, startHour);
          boolean isNew =
              facilities.in(tx).get(new ServiceKey(owner.id(), kind)) != null
                  && forwardings.in(tx).get(key) == null;
          if (isNew) {
            forwardings.in(tx).insert(new Forwarding(key, endHour, destination));
          }
          return isNew;
        });
  }

  @Override
  public boolean stopForwarding(String number, int kind, int startHour) {
    return changeOf(
        number,
        (tx, owner) -> forwardings.in(tx).remove(new ForwardingKey(owner.id(), kind, startHour)));
  }

  /** Runs a change in the transaction that finds its subscriber. Returns false if there is none. */
  private boolean changeOf(String number, BiPredicate<Transaction, Subscriber> change) {
    return kv.transact(tx -> {
      Subscriber owner = subscribers.in(tx).getBy(BY_NUMBER, number);
      return owner != null && change.test(tx, owner);
    });
  }

  private static Subscriber with(Subscriber row, int flags, long location) {
    return new Subscriber(
        row.id(), row.number(), flags, row.digits(), row.codes(), row.exchange(), location);
  }

  private static Facility with(Facility row, int setting) {
    return new Facility(row.id(), row.active(), row.errors(), setting, row.label());
  }
}
