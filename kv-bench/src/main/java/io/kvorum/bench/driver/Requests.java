// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** Makes the requests of one thread; the same seed makes the same ones. Not thread-safe. */
final class Requests {

  private static final int HUNDRED = 100;
  private static final int MAX_SHORT_SCAN = 100;
  private static final int LONG_VALUE_BYTES = 4_096;

  private final Workload workload;
  private final KeySpace keys;
  private final SplittableRandom random;
  private final Popularity popularity;

  Requests(Workload workload, KeySpace keys, long seed) {
    this.workload = workload;
    this.keys = keys;
    this.random = new SplittableRandom(seed);
    this.popularity = new Popularity(keys.loaded(), random.split());
  }

  Request next() {
    return switch (workload) {
      case PUT -> new Request.Put(uniform(), value());
      case PUT_4K -> new Request.Put(uniform(), value(LONG_VALUE_BYTES));
      case GET -> new Request.Get(uniform());
      case FOLLOWER_GET -> new Request.FollowerGet(uniform());
      case LEASE_GET -> new Request.LeaseGet(uniform());
      case BATCH -> batch();
      case COMPARE_AND_SET -> new Request.CompareAndSet(differentKeys(), value());
      case SCAN -> longScan();
      case YCSB_A -> readOr(50, this::update);
      case YCSB_B -> readOr(95, this::update);
      case YCSB_C -> new Request.Get(popular());
      case YCSB_E -> isBelow(95) ? shortScan() : new Request.Put(keys.fresh(), value());
      case YCSB_F -> readOr(50, () -> new Request.ReadThenWrite(popular(), value()));
      case HOT_PUT -> new Request.Put(KeySpace.key(0), value());
      case COUNTER -> target -> target.add("added");
      case MERGE -> target -> target.merge("increased");
      case LOCK -> lock("contended");
      case MANY_LOCKS -> lock("any-" + random.nextInt(keys.loaded()));
      case TABLE_INSERT -> Target::insertRow;
      case TABLE_LOOKUP -> new Request.LookUpRow(random.nextInt(keys.loaded()));
      case TRANSFER_2 -> transfer(2, 0);
      case TRANSFER_6 -> transfer(6, 0);
      case TRANSFER_30 -> transfer(30, 0);
      case SLOW_TRANSFER_2 -> transfer(2, 2);
      case SLOW_TRANSFER_6 -> transfer(6, 2);
      case SLOW_TRANSFER_30 -> transfer(30, 2);
      default ->
          throw new IllegalStateException(
              "the workload " + workload + " cannot be run as single requests");
    };
  }

  private Request readOr(int percent, Supplier<Request> other) {
    return isBelow(percent) ? new Request.Get(popular()) : other.get();
  }

  private Request update() {
    return new Request.Put(popular(), value());
  }

  private static Request lock(String name) {
    return target -> target.lockAndRelease(name);
  }

  private Request transfer(int accounts, int waitMillis) {
    int from = random.nextInt(accounts);
    return new Request.Transfer(from, (from + random.nextInt(1, accounts)) % accounts, waitMillis);
  }

  private Request batch() {
    List<Entry> entries = new ArrayList<>(Workload.BATCH_ENTRIES);
    for (int i = 0; i < Workload.BATCH_ENTRIES; i++) {
      entries.add(new Entry(uniform(), value()));
    }
    return new Request.Batch(entries);
  }

  private List<byte[]> differentKeys() {
    return random
        .ints(0, keys.loaded())
        .distinct()
        .limit(Workload.COMPARED_KEYS)
        .mapToObj(KeySpace::key)
        .toList();
  }

  private Request longScan() {
    int limit = Workload.SCANNED_ENTRIES;
    int last = Math.max(0, keys.loaded() - limit); // from here on, a full scan still fits
    int fewest = Math.min(limit, keys.loaded());
    return new Request.Scan(KeySpace.key(random.nextInt(last + 1)), limit, fewest);
  }

  private Request shortScan() {
    return new Request.Scan(popular(), random.nextInt(1, MAX_SHORT_SCAN + 1), 1);
  }

  private boolean isBelow(int percent) {
    return random.nextInt(HUNDRED) < percent;
  }

  private byte[] uniform() {
    return KeySpace.key(random.nextInt(keys.loaded()));
  }

  private byte[] popular() {
    return KeySpace.key(popularity.nextKey());
  }

  private byte[] value() {
    return value(KeySpace.VALUE_BYTES);
  }

  private byte[] value(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return value;
  }
}
