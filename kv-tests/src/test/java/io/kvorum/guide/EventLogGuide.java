// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.function.BiConsumer;

/** The event log of docs/guide/transactions.md. */
final class EventLogGuide {

  private final ReplicatedKv kv;

  EventLogGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: log
  record Event(String stream, long version, String data) {}

  KvMap<Long, Event> events() { // by offset
    return kv.map("events/", Codec.int64(), Codec.ofRecord(Event.class));
  }

  /** Appends to a stream; false if the stream is at another version. A new stream is at 0. */
  boolean append(String stream, long expectedVersion, String data) {
    Counter version = kv.counter("version/" + stream);
    Counter offset = kv.counter("offset");
    return kv.transact(tx -> {
      if (version.get(tx) != expectedVersion) {
        return false;
      }
      events().in(tx).put(offset.get(tx) + 1, new Event(stream, expectedVersion + 1, data));
      offset.add(tx, 1);
      version.add(tx, 1);
      return true;
    });
  }

  /** Handles the next events, and stores the reader's offset. Returns how many there were. */
  int readOn(String reader, BiConsumer<Transaction, Event> handler) {
    Counter done = kv.counter("reader/" + reader);
    long last = done.get();
    // Outside the transaction: a scan to the end of the log would conflict with every append.
    var next = events().entries().from(last + 1).page(null, 100).items();
    return kv.transact(tx -> {
      if (next.isEmpty() || done.get(tx) != last) {
        return 0; // nothing new, or another instance of this reader was faster
      }
      next.forEach(entry -> handler.accept(tx, entry.getValue()));
      done.add(tx, next.size());
      return next.size();
    });
  }

  // guide ends
}
