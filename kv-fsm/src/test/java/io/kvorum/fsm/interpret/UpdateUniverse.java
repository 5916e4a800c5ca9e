// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.Codec;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Adds updates to the requests of a {@link Universe}, with a random source of its own. */
final class UpdateUniverse {

  private static final long[] NUMBERS = {0, 1, -1, 7, Long.MAX_VALUE, Long.MIN_VALUE};

  private final Random random;

  UpdateUniverse(long seed) {
    this.random = new Random(~seed);
  }

  /** The request itself, or one like it with updates. */
  Request vary(Request request) {
    return switch (request) {
      case Request.Write write when random.nextBoolean() ->
          new Request.Write(random.nextInt(3) == 0 ? write.mutations() : List.of(), updates(7));
      case Request.OnePhase one when random.nextBoolean() ->
          new Request.OnePhase(vary(one.transaction()));
      case Request.Prepare two when random.nextInt(3) == 0 ->
          new Request.Prepare(
              two.id(), vary(two.transaction()), two.lockMillis(), two.participants());
      default -> request;
    };
  }

  private TransactionRequest vary(TransactionRequest plain) {
    return new TransactionRequest(
        plain.startTs(),
        plain.mutations(),
        plain.readKeys(),
        plain.readRanges(),
        plain.copies(),
        updates(3));
  }

  private List<Update> updates(int kinds) {
    return Stream.generate(() -> update(kinds)).limit(1 + random.nextInt(2)).toList();
  }

  private Update update(int kinds) {
    byte[] key = Universe.ALL.get(random.nextInt(3));
    Duration life = Duration.ofMillis(1 + random.nextInt(100_000));
    Update update =
        switch (random.nextInt(kinds)) {
          case 0 -> Update.add(key, number());
          case 1 -> Update.min(key, number());
          case 2 -> Update.max(key, number());
          case 3 -> Update.putIfAbsent(key, value());
          case 4 -> Update.compareAndSet(key, value(), value());
          case 5 -> Update.compareAndDelete(key, value());
          default -> Update.expireAfter(key, life);
        };
    int expiry = random.nextInt(5);
    if (expiry == 0 && update.kind() != Update.Kind.COMPARE_AND_DELETE) {
      return update.withTimeToLive(life);
    }
    return expiry == 1 && update.kind().isNumeric() ? update.withTimeToLiveIfAbsent(life) : update;
  }

  private long number() {
    return NUMBERS[random.nextInt(NUMBERS.length)];
  }

  private byte[] value() {
    return random.nextInt(8) == 0
        ? new byte[InterpreterLimits.FOUND_BYTES + 1]
        : Codec.int64().encode(number());
  }
}
