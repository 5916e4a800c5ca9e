// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.raft.internal.net.rpc.HostNames;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the user's code again and again where the other members are reached. Runs on its own thread,
 * because that code may wait for a name server.
 */
public final class AddressLookup implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AddressLookup.class);
  private static final long PERIOD_MILLIS = 1_000;

  private final String self;
  private final @Nullable Function<String, Optional<String>> addresses;
  private final Supplier<Set<String>> members;
  private final BiConsumer<String, String> found;
  private final Scheduler scheduler;
  private final CountDownLatch closing = new CountDownLatch(1);

  // Confined to the lookup thread.
  private final Map<String, String> warnings = new HashMap<>();

  /**
   * @param addresses the user's code: the address of a member, by name; null when there is none
   * @param members names of the voters and learners
   * @param found called with a name and its address each time
   */
  public AddressLookup(
      String self,
      @Nullable Function<String, Optional<String>> addresses,
      Supplier<Set<String>> members,
      BiConsumer<String, String> found,
      Scheduler scheduler) {
    this.self = self;
    this.addresses = addresses;
    this.members = members;
    this.found = found;
    this.scheduler = scheduler;
  }

  /** Starts the thread; call once. */
  public void start() {
    if (addresses == null) {
      return;
    }
    scheduler.start("kvorum-" + self + "-addresses", () -> run(addresses));
  }

  private void run(Function<String, Optional<String>> known) {
    try {
      do {
        members.get().stream()
            .filter(member -> !member.equals(self))
            .forEach(member -> lookUp(member, known));
      } while (!closing.await(PERIOD_MILLIS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // by the user's code: no other code has this thread
    }
  }

  /* The last address found stays in use while the user's code has nothing better. */
  private void lookUp(String member, Function<String, Optional<String>> known) {
    Throwable failure =
        ApplicationCode.failureOf(() -> {
          Optional<String> address = known.apply(member);
          address.ifPresent(HostNames::check);
          address.ifPresent(where -> found.accept(member, where));
        });
    Thread.interrupted(); // a lookup that restores an interrupt must not end this thread
    String complaint = failure == null ? "" : ApplicationCode.describe(failure);
    String before = warnings.put(member, complaint);
    if (!complaint.isEmpty() && !complaint.equals(before)) {
      LOG.warn("{}: could not look up the address of {}: {}", self, member, complaint);
    }
  }

  /** Ends the lookup; does not wait for the user's code. */
  @Override
  public void close() {
    closing.countDown();
  }
}
