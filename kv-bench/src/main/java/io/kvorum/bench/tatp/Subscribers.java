// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tatp;

import io.kvorum.bench.tatp.Register.Facility;
import io.kvorum.bench.tatp.Register.Forwarding;
import io.kvorum.bench.tatp.Register.ForwardingKey;
import io.kvorum.bench.tatp.Register.NetworkAccess;
import io.kvorum.bench.tatp.Register.ServiceKey;
import io.kvorum.bench.tatp.Register.Subscriber;
import io.kvorum.bench.tpcc.Batches;
import io.kvorum.bench.tpcc.Scale;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Generates the initial rows, about ten for each subscriber. The same seed gives the same rows. */
public final class Subscribers {

  /** The parts of the rows, which may be generated concurrently. */
  public static final int PARTS = 4;

  static final int KINDS = 4;
  static final int SHIFTS = 3;
  static final int SHIFT_HOURS = 8;
  static final int FLAGS = 1 << 10;

  private static final int NUMBER_DIGITS = 15;

  private final SplittableRandom random;
  private final Batches batches;

  private Subscribers(long seed, Consumer<List<Record>> sink) {
    this.random = new SplittableRandom(seed);
    this.batches = new Batches(sink);
  }

  /** The subscribers at this scale: 20,000 by default. Their ids begin with 1. */
  public static int count(Scale scale) {
    return 2_000 * scale.percent();
  }

  /**
   * Generates one part of the rows, and returns their number.
   *
   * @param part from 0, below {@link #PARTS}
   * @param sink receives batches of rows of one table
   */
  public static long generate(int count, long seed, int part, Consumer<List<Record>> sink) {
    Subscribers rows = new Subscribers(seed + part, sink);
    for (int id = count * part / PARTS + 1; id <= count * (part + 1) / PARTS; id++) {
      rows.addSubscriber(id);
    }
    return rows.batches.finish();
  }

  /** A phone number: the id, with leading zeros. */
  static String number(int id) {
    String digits = Integer.toString(id);
    return "0".repeat(NUMBER_DIGITS - digits.length()) + digits;
  }

  private void addSubscriber(int id) {
    batches.add(
        new Subscriber(
            id, number(id), random.nextInt(FLAGS), hex(16), hex(20), positive(), positive()));
    int accesses = random.nextInt(1, KINDS + 1);
    for (int kind = 1; kind <= accesses; kind++) {
      batches.add(new NetworkAccess(new ServiceKey(id, kind), octet(), octet(), hex(3), hex(5)));
    }
    int facilities = random.nextInt(1, KINDS + 1);
    for (int kind = 1; kind <= facilities; kind++) {
      addFacility(new ServiceKey(id, kind));
    }
  }

  private void addFacility(ServiceKey key) {
    batches.add(new Facility(key, random.nextInt(100) < 85, octet(), octet(), hex(5)));
    int shifts = random.nextInt(SHIFTS + 1);
    for (int start = 0; start < shifts * SHIFT_HOURS; start += SHIFT_HOURS) {
      batches.add(
          new Forwarding(
              new ForwardingKey(key.subscriber(), key.kind(), start),
              start + random.nextInt(1, SHIFT_HOURS + 1),
              number(positive())));
    }
  }

  private int octet() {
    return random.nextInt(256);
  }

  private int positive() {
    return random.nextInt(1, Integer.MAX_VALUE);
  }

  private String hex(int digits) {
    StringBuilder text = new StringBuilder(digits);
    for (int i = 0; i < digits; i++) {
      text.append(Character.forDigit(random.nextInt(16), 16));
    }
    return text.toString();
  }
}
