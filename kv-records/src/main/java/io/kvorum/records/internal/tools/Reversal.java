// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The schema's part in one undo of a table or queue. The caller closes it, writes the keys of its
 * {@link #content}, and opens it again, which brings the indexes in line with the rows. One thread.
 *
 * <p>If possible, the present schema stays and gains what only the old one has, so that running
 * instances can go on.
 */
public final class Reversal {

  private final ReplicatedKv kv;
  private final String name;
  private final History history;
  private final ClosingMark closure;
  private final @Nullable Schema present;
  private final List<String> remarks = new ArrayList<>();
  private final Optional<String> mismatch;

  /** Null if the undo deletes the table. */
  private final @Nullable Schema result;

  Reversal(ReplicatedKv kv, String name, History history, boolean overwrites, String... command) {
    this.kv = kv;
    this.name = name;
    this.history = history;
    closure =
        new ClosingMark(
            kv, name, overwrites ? Description.Closure.RESET : Description.Closure.MERGE, command);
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
      for (String partner : partnersLeft(present, old)) {
        remarks.add(
            "shares that phase with another table. Undo table "
                + partner
                + " to the same time, unless this undo includes it");
      }
    } else if (old != null && result != null) {
      extend(
          result,
          old,
          index ->
              history.hasEnd() ? after == null || !after.indexes.containsKey(index) : overwrites);
    }
  }

  /* The other tables of the migrations whose phase goes back. */
  private static Set<String> partnersLeft(Schema present, @Nullable Schema old) {
    Set<String> partners = new TreeSet<>();
    if (old != null && !Objects.equals(present.incoming, old.incoming)) {
      partners.add(
          requireNonNull(present.incoming == null ? old.incoming : present.incoming).from());
    }
    if (old != null && !Objects.equals(present.outgoing, old.outgoing)) {
      partners.add(requireNonNull(present.outgoing == null ? old.outgoing : present.outgoing).to());
    }
    return partners;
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
                name, index.name(), schema.nextIndexId(), index.fields(), index.isUnique(), false));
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

  /**
   * Why the old data does not fit the present schema. The old schema then replaces it, and the
   * caller must reset all content.
   */
  public Optional<String> mismatch() {
    return mismatch;
  }

  /** Whether the schema needs a change even if the content needs none. */
  public boolean changesSchema() {
    if (present != null && present.describe().isClosed()) {
      return true;
    }
    boolean isSpared = history.hasEnd() && Arrays.equals(history.before(), history.after());
    return !isSpared
        && !Arrays.equals(history.now(), result == null ? history.before() : result.openBytes());
  }

  /** The consequences for the application, each to follow the name of the table. */
  public List<String> remarks() {
    return List.copyOf(remarks);
  }

  /** The keys that the caller must write, in order: all but the schema and the indexes. */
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

  /** Whether a key of a queue belongs to a recurring job. A mere open may have written it. */
  public boolean isSchedule(byte[] key) {
    return Stream.of(QueueStore.RECURRING, QueueStore.OCCURRENCE)
        .anyMatch(path -> KeyRange.prefix((name + "/" + path).getBytes(UTF_8)).contains(key));
  }

  /** Interprets rows by the resulting schema; empty if the result is not a table. */
  public Optional<Rows> rows() {
    return table().map(schema -> new Rows(kv, ReadOptions.linearizable(), schema));
  }

  private Optional<Schema> table() {
    return Optional.ofNullable(result).filter(schema -> !schema.describe().isQueue());
  }

  /* A mismatch stays visible until the content is reset, so that a second run resets it, too. */
  /** Keeps the application out, and stops any other undo. Fails if the schema has changed. */
  public void close() {
    Schema closed = mismatch.isPresent() && present != null ? present : result;
    if (closed == null) {
      throw new SchemaException(name, "the schema was deleted while the undo was running");
    }
    closure.take(stored -> Arrays.equals(stored, history.now()), closed);
  }

  /** Fails a transaction if another command has taken over since {@link #close}. */
  public void checkOwner(Transaction tx) {
    closure.check(tx.get(Schema.key(name)));
  }

  /** Takes back {@link #close}, before any content was written. */
  public void abandon() {
    closure.release(closed -> history.now());
  }

  /** Repairs the indexes, and lets the application in. Returns the timestamp of that commit. */
  public long open(Defect.Listener listener) {
    if (table().isEmpty()) {
      return closure.release(closed -> result == null ? history.before() : result.openBytes());
    }
    closure.repair(table().orElseThrow(), listener);
    return closure.release(Schema::openBytes);
  }

  /**
   * The values of the schema key; null for none.
   *
   * @param after at the end of the mistake, if {@code hasEnd}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record History(
      byte @Nullable [] before, boolean hasEnd, byte @Nullable [] after, byte @Nullable [] now) {}
}
