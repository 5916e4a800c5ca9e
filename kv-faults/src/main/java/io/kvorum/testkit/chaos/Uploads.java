// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Writes large values, checks that each is complete on any replica, and deletes the oldest values.
 */
final class Uploads implements Client {

  private static final int KEPT = 3;
  private static final int MAX_BYTES = 8 << 20; // half of the values bypass the log

  /* Replicas read all their data at each start, and large values are most of that data. */
  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** An upload that was acknowledged. */
  private record Upload(String key, int length) {
    String words() {
      return key + " " + key.hashCode() + " " + length;
    }
  }

  private final String prefix;
  private final Replicas replicas;
  private final Random random;
  private final Deque<Upload> kept = new ArrayDeque<>();
  private int count;
  private int acknowledged;
  private long lastNanos = System.nanoTime() - GAP_NANOS;

  Uploads(String prefix, Replicas replicas, Random random) {
    this.prefix = prefix;
    this.replicas = replicas;
    this.random = random;
  }

  @Override
  public boolean call() {
    if (System.nanoTime() - lastNanos < GAP_NANOS) {
      return false;
    }
    lastNanos = System.nanoTime();
    if (kept.size() > KEPT) {
      // Forget the upload first: if the delete fails, it is not known whether the value is gone.
      byte[] oldest = kept.remove().key().getBytes(UTF_8);
      var _ = replicas.kv().write(List.of(Mutation.delete(oldest)));
      return true;
    }
    Upload upload = new Upload(prefix + count++, 1 + random.nextInt(MAX_BYTES));
    try {
      var _ = replicas.ask("PUT-LARGE", upload.words());
    } catch (UnavailableException | OutcomeUnknownException e) {
      check(replicas, upload, true);
      throw e;
    }
    kept.add(upload);
    acknowledged++;
    check(replicas, upload, false);
    return true;
  }

  /** The number of acknowledged uploads; valid once the client's thread has ended. */
  int acknowledged() {
    return acknowledged;
  }

  /** Checks all values that must exist. */
  void checkAll(Replicas at) {
    kept.forEach(upload -> check(at, upload, false));
  }

  private static void check(Replicas at, Upload upload, boolean mayBeAbsent) {
    String found = at.ask("CHECK-LARGE", upload.words());
    if (!found.equals("same") && !(found.equals("absent") && mayBeAbsent)) {
      throw new AssertionError(
          "the large value "
              + upload.key()
              + " of "
              + upload.length()
              + " bytes was not read back correctly: "
              + found);
    }
  }
}
