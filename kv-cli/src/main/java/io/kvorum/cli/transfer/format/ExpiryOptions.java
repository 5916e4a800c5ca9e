// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.LogTime;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say whether an export has the times at which its entries or rows expire. */
public final class ExpiryOptions {

  @Option(
      names = "--with-expiries",
      description =
          "write the times of expiry; the default, except for a single table to PostgreSQL")
  private boolean isWanted;

  @Option(
      names = "--without-expiries",
      description = "leave out the times of expiry, so that nothing expires after an import")
  private boolean isDropped;

  /** Whether the user has chosen. */
  public boolean isGiven() {
    return isWanted || isDropped;
  }

  public boolean areWritten() {
    if (isWanted && isDropped) {
      throw new InvalidInputException("give either --with-expiries or --without-expiries");
    }
    return !isDropped;
  }

  /** The time of an expiry timestamp; null for never. */
  public static @Nullable Instant timeOf(long expireAt) {
    return expireAt > 0 ? Instant.ofEpochMilli(LogTime.millisOf(expireAt)) : null;
  }
}
