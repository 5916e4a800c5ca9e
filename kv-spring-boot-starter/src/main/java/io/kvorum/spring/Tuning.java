// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.raft.internal.tools.NodeSetup.DEFAULT_BYTES_IN_FLIGHT;
import static io.kvorum.raft.internal.tools.NodeSetup.DEFAULT_ELECTION_MAX;
import static io.kvorum.raft.internal.tools.NodeSetup.DEFAULT_ELECTION_MIN;
import static io.kvorum.raft.internal.tools.NodeSetup.DEFAULT_WRITES_IN_FLIGHT;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;

/**
 * Passes the tuning properties to a builder: election timeout, checkpoints, writes in flight and
 * times to live. Their names differ from the builder's, so a refusal also names the property.
 */
final class Tuning {

  private Tuning() {}

  static void apply(PropertyValues values, KvNode.Builder builder) {
    electionTimeout(values, builder);
    inFlight(values, builder::maxInFlight);
    set(
        "checkpoint.entries",
        values.of("checkpoint.entries", Long.class, "whole numbers from 1"),
        builder::checkpointEvery);
    set(
        "checkpoint.size",
        values.size("checkpoint.size", Long.MAX_VALUE),
        size -> builder.checkpointBytes(size.toBytes()));
    set(
        "outcome-time-to-live",
        values.duration("outcome-time-to-live"),
        builder::outcomeTimeToLive);
    set("upload-time-to-live", values.duration("upload-time-to-live"), builder::uploadTimeToLive);
  }

  static void apply(PropertyValues values, KvorumClient.Builder builder) {
    inFlight(values, builder::maxInFlight);
  }

  /* A bound that is set alone moves the other one along, in the ratio of the defaults. */
  private static void electionTimeout(PropertyValues values, KvNode.Builder builder) {
    Duration min = values.duration("election-timeout.min");
    Duration max = values.duration("election-timeout.max");
    long low = DEFAULT_ELECTION_MIN.toMillis();
    long high = DEFAULT_ELECTION_MAX.toMillis();
    if (min != null) {
      Duration upper = max != null ? max : scaled(min, high, low);
      named("election-timeout", () -> builder.electionTimeout(min, upper));
    } else if (max != null) {
      named("election-timeout", () -> builder.electionTimeout(scaled(max, low, high), max));
    }
  }

  private static Duration scaled(Duration time, long numerator, long denominator) {
    double millis = time.getSeconds() * 1e3 + time.getNano() / 1e6;
    return Duration.ofMillis(Math.round(millis * numerator / denominator));
  }

  private static void inFlight(PropertyValues values, BiFunction<Integer, Long, ?> setting) {
    Integer writes = values.of("in-flight.writes", Integer.class, "whole numbers from 1");
    DataSize size = values.size("in-flight.size", Long.MAX_VALUE);
    if (writes != null || size != null) {
      int count = Objects.requireNonNullElse(writes, DEFAULT_WRITES_IN_FLIGHT);
      long bytes = size == null ? DEFAULT_BYTES_IN_FLIGHT : size.toBytes();
      named("in-flight", () -> setting.apply(count, bytes));
    }
  }

  /** Applies a property that is set, and names it if its value is refused. */
  static <T> void set(String name, @Nullable T value, Function<T, ?> setting) {
    if (value != null) {
      named(name, () -> setting.apply(value));
    }
  }

  /** Runs code that uses a property, and names the property if the code refuses its value. */
  static <T> T named(String name, Supplier<T> use) {
    try {
      return use.get();
    } catch (InvalidArgumentException e) {
      throw new InvalidArgumentException(PropertyNames.full(name) + ": " + e.getMessage());
    }
  }
}
