// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Defect;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Reversal;
import io.kvorum.records.internal.Rows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides which schema a table or queue has after an undo. */
final class SchemaReversal implements Reversal {

  private final ReplicatedKv kv;
  private final String name;
  private final History history;
  private final Closure closure;
  private final @Nullable Schema present;
  private final List<String> remarks = new ArrayList<>();
  private final Optional<String> mismatch;

  /** Null if the undo deletes the table. */
  private final @Nullable Schema result;

  SchemaReversal(ReplicatedKv kv, String name, History history, boolean overwrites) {
    this.kv = kv;
    this.name = name;
    this.history = history;
    closure =
        new Closure(kv, name, overwrites ? Description.Closure.RESET : Description.Closure.MERGE);
    present = parse(name, history.now());
    Schema old = parse(name, history.before());
    Schema after = parse(name, history.after());
    Schema newest = parse(name, history.now()); // a copy to extend
    if (newest == null && old != null) {
      newest = after != null && after.continues(old) ? after : old;
    }
    if (old == null) {
      boolean keepsTable =
          history.hasEnd()
              && history.before() == null
              && present != null
              && !present.describe().isQueue();
      mismatch = keepsTable ? Optional.empty() : Optional.of("it did not exist at that moment");
    } else if (present == null
        && history.now() != null
        && !Arrays.equals(history.now(), history.after())) {
      mismatch = Optional.of("its schema was overwritten");
    } else {
      mismatch = requireNonNull(newest).mismatchWith(old);
    }
    result = mismatch.isPresent() ? old : newest;
    if (mismatch.isPresent() && present != null) {
      remarks.add(
          (old == null
                  ? "is deleted"
                  : "gets its old schema back" + losses(present.describe(), old.describe()))
              + ", because "
              + mismatch.get()
              + ". Every instance that uses it must restart");
    } else if (old != null && result != null) {
      extend(
          result,
          old,
          index ->
              history.hasEnd() ? after == null || !after.indexes.containsKey(index) : overwrites);
    }
  }

  private static @Nullable Schema parse(String name, byte @Nullable [] value) {
    return value == null || Schema.describe(name, value).isEmpty()
        ? null
        : Schema.parse(name, value);
  }

  private void extend(Schema schema, Schema old, Predicate<String> wasDroppedByMistake) {
    boolean isAnew = !schema.continues(old);
    if (schema.absorb(old)) {
      remarks.add(
          "has old data that may need a default which its new declaration lacks. Every instance that uses it must restart");
    }
    for (Index index : old.indexes.values()) {
      if (!schema.indexes.containsKey(index.name())
          && index.isReady()
          && (isAnew || wasDroppedByMistake.test(index.name()))) {
        schema.indexes.put(
            index.name(),
            new Index(
                name, index.name(), schema.nextIndexId(), index.paths(), index.isUnique(), false));
        remarks.add("gets its index " + index.name() + " back");
      }
    }
  }

  private static String losses(Description from, Description to) {
    List<String> lost =
        Stream.concat(
                from.fields().stream()
                    .filter(field -> !to.fields().contains(field))
                    .map(field -> "field " + field.name()),
                from.indexes().stream()
                    .filter(index -> !to.indexes().contains(index))
                    .map(index -> "index " + index.name()))
            .toList();
    return lost.isEmpty() ? "" : ", and loses the present " + String.join(", ", lost);
  }

  @Override
  public Optional<String> mismatch() {
    return mismatch;
  }

  @Override
  public boolean changesSchema() {
    if (present != null && present.describe().isClosed()) {
      return true;
    }
    boolean isSpared = history.hasEnd() && Arrays.equals(history.before(), history.after());
    return !isSpared
        && !Arrays.equals(history.now(), result == null ? history.before() : result.openBytes());
  }

  @Override
  public List<String> remarks() {
    return List.copyOf(remarks);
  }

  @Override
  public List<KeyRange> content() {
    KeyRange schema = KeyRange.only(Schema.key(name));
    List<KeyRange> content = new ArrayList<>();
    KeyRange rest = Schema.allKeys(name);
    for (KeyRange gap :
        table().isPresent()
            ? List.of(Index.allProgressKeys(name), Index.allEntries(name), schema)
            : List.of(schema)) {
      content.add(KeyRange.of(rest.start(), gap.start()));
      rest = KeyRange.of(gap.end(), rest.end());
    }
    content.add(rest);
    return content;
  }

  @Override
  public boolean isSchedule(byte[] key) {
    return Stream.of(QueueStore.RECURRING, QueueStore.OCCURRENCE)
        .anyMatch(path -> KeyRange.prefix((name + "/" + path).getBytes(UTF_8)).contains(key));
  }

  @Override
  public Optional<Rows> rows() {
    return table().map(schema -> new StoredRows(kv, ReadOptions.linearizable(), schema));
  }

  private Optional<Schema> table() {
    return Optional.ofNullable(result).filter(schema -> !schema.describe().isQueue());
  }

  /* A mismatch stays visible until the content is reset, so that a second run resets it, too. */
  @Override
  public void close() {
    Schema closed = mismatch.isPresent() && present != null ? present : result;
    if (closed == null) {
      throw new SchemaException(name, "the schema was deleted while the undo was running");
    }
    closure.take(stored -> Arrays.equals(stored, history.now()), closed);
  }

  @Override
  public void checkOwner(Transaction tx) {
    closure.check(tx.get(Schema.key(name)));
  }

  @Override
  public void abandon() {
    closure.release(closed -> history.now());
  }

  @Override
  public long open(Defect.Listener listener) {
    if (table().isEmpty()) {
      return closure.release(closed -> result == null ? history.before() : result.openBytes());
    }
    closure.repair(table().orElseThrow(), listener);
    return closure.release(Schema::openBytes);
  }
}
