// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import java.time.Duration;
import java.time.LocalDate;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.ObjectMapper;

/** The code of the page about maps. */
final class MapsGuide {

  private MapsGuide() {}

  // guide: codes
  static final class Codes {
    private final KvMap<String, String> codes;

    Codes(ReplicatedKv kv) {
      codes = kv.map("codes/", Codec.utf8(), Codec.utf8());
    }

    void issue(String user, String code) {
      codes.put(user, code, Duration.ofMinutes(10)); // its time to live (TTL)
    }

    boolean redeem(String user, String typed) {
      return codes.remove(user, typed); // true for one caller only, and only with the right code
    }
  }

  // guide ends

  // guide: counter
  static long countVisit(ReplicatedKv kv, String page) {
    return kv.counter("visits/" + page).increment();
  }

  static boolean isWithinLimit(ReplicatedKv kv, String user) {
    return kv.counter("calls/" + user).withWindow(Duration.ofMinutes(1)).increment() <= 100;
  }

  // guide ends

  // guide: keys
  record OrderKey(String customer, LocalDate day, long id) {} // sorted in this order

  static KvMap<OrderKey, String> orders(ReplicatedKv kv) {
    return kv.map("orders/", Codec.ofRecord(OrderKey.class), Codec.utf8());
  }

  static KvPage<String> newestFirst(ReplicatedKv kv, String customer, @Nullable String token) {
    return orders(kv).entries().under(customer).reverse().map(KvEntry::getValue).page(token, 50);
  }

  static long countSince(ReplicatedKv kv, String customer, LocalDate day) {
    return orders(kv).keys().under(customer).from(day).count();
  }

  // guide ends

  // guide: config
  static KvMirror<String, String> config(ReplicatedKv kv) {
    KvMap<String, String> settings = kv.map("config/", Codec.utf8(), Codec.utf8());
    return settings.mirror(10_000, Duration.ofSeconds(30)); // one for the life of the process
  }

  static int maxUploads(KvMirror<String, String> config) {
    return Integer.parseInt(config.getOrDefault("uploads", "4")); // from memory
  }

  // guide ends

  record User(String name, int age) {}

  // guide: jackson
  static KvMap<String, User> users(ReplicatedKv kv, ObjectMapper json) {
    Codec<User> user =
        Codec.of(json::writeValueAsBytes, bytes -> json.readValue(bytes, User.class));
    return kv.map("users/", Codec.utf8(), user);
  }
  // guide ends
}
