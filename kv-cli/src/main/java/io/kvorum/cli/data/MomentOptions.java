// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.tools.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a moment of the past. */
public final class MomentOptions {

  private static final Instant LATEST = Instant.parse("3000-01-01T00:00:00Z");

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description = "the state of this time, such as 2026-05-31T18:30:00Z")
  private @Nullable String time;

  @Option(
      names = "--timestamp",
      paramLabel = "TS",
      description = "the state of this commit timestamp")
  private @Nullable Long timestamp;

  /** The last commit timestamp of the moment; empty if none was named. */
  public OptionalLong timestamp() {
    if (time != null && timestamp != null) {
      throw new InvalidInputException(
          "--time and --timestamp are mutually exclusive; give only one");
    } else if (timestamp != null) {
      return OptionalLong.of(checked(timestamp));
    }
    return time == null ? OptionalLong.empty() : OptionalLong.of(ofTime(time));
  }

  /** The moment, if it was named as a time. */
  public Optional<Instant> time() {
    return Optional.ofNullable(time).map(Times::parse);
  }

  /** The last commit timestamp of a moment that is written as either option takes it. */
  public static long parse(String text) {
    return text.strip().matches("[0-9]{1,18}")
        ? checked(Long.parseLong(text.strip()))
        : ofTime(text);
  }

  /* Seconds or milliseconds since 1970 would name the empty store before its first commit. */
  private static long checked(long ts) {
    if (ts < LogTime.ofMillis(Duration.ofDays(365).toMillis())
        || Wording.time(ts).isAfter(LATEST)) {
      throw new InvalidInputException(
          ts
              + " is not a commit timestamp; to give a date and time, use the form"
              + " 2026-05-31T18:30:00Z");
    }
    return ts;
  }

  private static long ofTime(String text) {
    Instant time = Times.parse(text);
    if (time.isBefore(Instant.EPOCH) || time.isAfter(LATEST)) {
      throw new InvalidInputException(
          "the time " + time + " is outside the range of commit timestamps");
    }
    return LogTime.ofMillis(time.toEpochMilli() + 1) - 1;
  }
}
