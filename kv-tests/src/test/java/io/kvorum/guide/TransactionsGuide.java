// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TransactionMap;
import java.util.function.Consumer;

/** The code of docs/guide/transactions.md. */
final class TransactionsGuide {

  private final ReplicatedKv kv;

  TransactionsGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: transfer
  /** Moves an amount between two accounts; false if the first one has too little. */
  boolean transfer(String from, String to, long amount) {
    if (amount <= 0) {
      throw new IllegalArgumentException("amount is " + amount);
    }
    KvMap<String, Long> accounts = kv.map("accounts/", Codec.utf8(), Codec.int64());
    return kv.transact(tx -> {
      TransactionMap<String, Long> balances = accounts.in(tx);
      if (balances.getOrDefault(from, 0L) < amount) {
        return false; // writes nothing, so it costs no log entry
      }
      balances.merge(from, -amount, Math::addExact);
      balances.merge(to, amount, Math::addExact);
      return true;
    });
  }

  // guide ends

  // guide: range
  record Booking(String room, String guest) {}

  /** Books a bed in a room; false if all beds are taken. */
  boolean book(String room, int beds, String guest) {
    KvMap<Booking, String> bookings =
        kv.map("bookings/", Codec.ofRecord(Booking.class), Codec.utf8());
    return kv.transact(tx -> {
      if (bookings.in(tx).keys().under(room).count() >= beds) {
        return false;
      }
      bookings.in(tx).put(new Booking(room, guest), "confirmed");
      return true;
    });
  }

  // guide ends

  // guide: commit
  /** Sells a ticket if one is left, and then passes its number to {@code mail}. */
  boolean sell(String show, long seats, Consumer<Long> mail) {
    Counter sold = kv.counter("sold/" + show);
    return kv.transact(tx -> {
      long ticket = sold.get(tx) + 1;
      if (ticket > seats) {
        return false;
      }
      sold.add(tx, 1);
      tx.onCommit(commit -> mail.accept(ticket));
      return true;
    });
  }

  // guide ends
}
