// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.KeyOwner.Kind;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.range.CallCursor;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the keys themselves tell of their owners. Tables, queues and Kvorum are known in this way,
 * so also in the stores of releases without a register.
 *
 * @param options never the default, which would join the reads of a transaction's body
 */
record StoredKeys(ReplicatedKv kv, ReadOptions options) {

  private static final List<OwnerEntry> OF_KVORUM =
      Stream.of(LockKeys.NAME, "kvorum.session/", "kvorum.shedlock/")
          .map(prefix -> new OwnerEntry(new KeyOwner(Kind.KVORUM, prefix)))
          .toList();

  // How a table or queue marks its keys; see io.kvorum.records.internal.schema.
  private static final String NAME = "[A-Za-z0-9_.-]{1,100}";
  private static final Pattern BEGINS_NAME = Pattern.compile(NAME);
  private static final Pattern PREFIX = Pattern.compile(NAME + "/");
  private static final Pattern SCHEMA_KEY = Pattern.compile("(" + NAME + "/)schema");
  private static final Pattern KIND = Pattern.compile("\"kind\":\"(table|queue)\"");

  /** Null if the range is empty. */
  byte @Nullable [] first(KeyRange range) {
    List<KeyValue> found = kv.scan(range, 1, options);
    return found.isEmpty() ? null : found.getFirst().key();
  }

  boolean hasKeys(OwnerEntry owner) {
    return first(owner.keys()) != null;
  }

  /** Kvorum's prefixes within a range. They count even while they have no keys. */
  static Stream<OwnerEntry> kvorumWithin(KeyRange range) {
    return OF_KVORUM.stream().filter(own -> range.contains(own.name()));
  }

  /** The table, queue or prefix of Kvorum that has a key. */
  Optional<OwnerEntry> holding(byte[] key) {
    return OF_KVORUM.stream()
        .filter(own -> own.keys().contains(key))
        .findFirst()
        .or(() -> {
          Matcher prefix = PREFIX.matcher(new String(key, ISO_8859_1));
          return prefix.lookingAt() ? tableAt(prefix.group()) : Optional.empty();
        });
  }

  /**
   * Whether a counter or sequence within a table or queue has a key that cannot be that one's. All
   * of its keys but the schema have a second slash.
   */
  static boolean liesBeside(OwnerEntry inner, OwnerEntry table) {
    String rest = inner.owner().name().substring(table.owner().name().length());
    return inner.hasOneKey()
        && table.isTableOrQueue()
        && !rest.equals("schema")
        && !rest.contains("/");
  }

  private Optional<OwnerEntry> tableAt(String prefix) {
    return kv.getAll(List.of((prefix + "schema").getBytes(ISO_8859_1)), options).stream()
        .filter(schema -> !schema.isLarge())
        .findFirst()
        .flatMap(schema -> tableOf(prefix, schema.value()));
  }

  /** A table or queue whose name begins with a prefix. Reads all keys if there may be one. */
  Optional<OwnerEntry> tableWithin(byte[] prefix) {
    if (!BEGINS_NAME.matcher(new String(prefix, ISO_8859_1)).matches()) {
      return Optional.empty();
    }
    Optional<OwnerEntry> found = Optional.empty();
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(KeyRange.prefix(prefix), options))) {
      while (found.isEmpty() && cursor.next()) {
        Matcher key = SCHEMA_KEY.matcher(new String(cursor.key(), ISO_8859_1));
        found = key.matches() && !cursor.isLarge() ? tableOf(key.group(1), cursor.value()) : found;
      }
    }
    return found;
  }

  private static Optional<OwnerEntry> tableOf(String prefix, byte[] schema) {
    return KIND.matcher(new String(schema, ISO_8859_1))
        .results()
        .findFirst()
        .map(kind -> kind.group(1).equals("table") ? Kind.TABLE : Kind.QUEUE)
        .map(kind -> new OwnerEntry(new KeyOwner(kind, prefix)));
  }
}
