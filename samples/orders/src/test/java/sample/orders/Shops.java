// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.api.ReplicatedKv;
import java.time.Duration;

/** Makes a shop without Spring, and so without workers. */
final class Shops {

  private Shops() {}

  static Shop on(ReplicatedKv kv, Shop.PaymentProvider provider) {
    Storage storage = new Storage();
    return new Shop(
        kv,
        storage.customers(kv),
        storage.products(kv),
        storage.orders(kv),
        storage.ledger(kv),
        storage.charges(kv),
        storage.deadlines(kv),
        storage.outbox(kv),
        provider,
        Duration.ofHours(1));
  }
}
