// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.LeaseOrigin;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.data.KeySpace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Collects the claims of a scan in the order of the keys, and finds their processes. */
public final class LockClaims implements KeySpace.Visitor {

  private final String prefix;
  private final List<LockClaim> holders = new ArrayList<>();
  private final List<LockClaim> waiters = new ArrayList<>();
  private final Map<UUID, String> origins = new HashMap<>();

  /** Takes only the locks whose name has this prefix. */
  public LockClaims(String prefix) {
    this.prefix = prefix;
  }

  @Override
  public boolean visitAt(MvccCursor cursor, long expireAt) {
    return add(cursor.entry(), LockClaim.at(cursor, expireAt));
  }

  @Override
  public boolean visit(KeyValue entry, long expireAt) {
    return add(entry, LockClaim.of(entry, 0));
  }

  private boolean add(KeyValue entry, @Nullable LockClaim claim) {
    if (claim == null) {
      UUID id = LockKeys.claimOfOrigin(entry.key());
      if (id != null && !entry.isLarge()) {
        origins.put(id, new String(entry.value(), UTF_8));
      }
    } else if (claim.lock().startsWith(prefix)) {
      (claim.holds() ? holders : waiters).add(claim);
    }
    return true;
  }

  /** Without their processes. */
  public List<LockClaim> holders() {
    return holders;
  }

  /** By lock, the holders first. */
  public List<LockClaim> withProcesses(KeySpace store) {
    List<LockClaim> all = new ArrayList<>();
    for (List<LockClaim> claims : List.of(holders, waiters)) {
      if (!claims.isEmpty()) {
        byte[] end = KeyRange.only(claims.getLast().key()).end();
        origins.putAll(store.leaseOwners(KeyRange.of(claims.getFirst().key(), end)));
      }
      claims.forEach(
          claim -> all.add(claim.from(LeaseOrigin.process(origins.getOrDefault(claim.id(), "")))));
    }
    all.sort(LockClaim.ORDER);
    return all;
  }
}
