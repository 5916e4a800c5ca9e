// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.fsm.interpret.Span;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/*
 * Implementation notes. A state record would travel with checkpoints. But replicas of all releases
 * must hold the same bytes, so it would need a feature level, and that would end rollbacks.
 */

/**
 * The {@link Span spans} of the entries that this replica has applied itself, from the watermark
 * on. Skipped timestamps stay beyond it, because a folder of backups may hold one of them. Any
 * thread reads; the thread that applies writes.
 *
 * <pre>
 *   TIMELINE := (u8 kind, from 1   u64 from   u64 to)*      a cut or unknown record is ignored
 * </pre>
 */
public final class Timeline {

  /** About 10 MiB. Beyond it, the spans that have ended first are dropped, and leaps last. */
  static final int MAX_SPANS = 65_536;

  private static final int SPAN_BYTES = 1 + 2 * Long.BYTES;
  private static final List<Span.Kind> KINDS = List.of(Span.Kind.values());

  private final Path file;
  private final long startedTs;

  /** The start of the last leap that an earlier run has judged. A replay must not widen it. */
  private final long judgedTs;

  // The end of each span by its start.
  private final NavigableMap<Long, Long> skipped = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, Long> leased = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, Long> unseen = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, Long> copying = new ConcurrentSkipListMap<>();

  /** The records to append before the file is written anew. Its end may be cut, so 0 at first. */
  private int room;

  /**
   * @param startedTs the time at which this replica starts
   */
  public Timeline(Path directory, long startedTs) throws IOException {
    this.file = directory.resolve("TIMELINE");
    this.startedTs = startedTs;
    ByteBuffer bytes = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
    while (bytes.remaining() >= SPAN_BYTES) {
      int kind = bytes.get() - 1;
      long from = bytes.getLong();
      long to = bytes.getLong();
      if (kind >= 0 && kind < KINDS.size()) {
        endsOf(KINDS.get(kind)).merge(from, to, Math::max);
      }
    }
    this.judgedTs = skipped.isEmpty() ? -1 : skipped.lastKey();
  }

  private NavigableMap<Long, Long> endsOf(Span.Kind kind) {
    return switch (kind) {
      case SKIPPED -> skipped;
      case LEASED -> leased;
      case UNSEEN -> unseen;
      case COPYING -> copying;
    };
  }

  /** Whether the group had stopped at this timestamp, so that it has never handed it out. */
  public boolean wasSkipped(long ts) {
    Map.Entry<Long, Long> span = skipped.lowerEntry(ts);
    return span != null && ts < span.getValue() - 1; // one less than a commit means "before it"
  }

  /** Whether the versions of this commit had a lease, and one of them has lost it. */
  public boolean wasLeased(long commitTs) {
    return leased.containsKey(commitTs);
  }

  /** Whether {@link #wasLeased} knows all leases that have ended after a timestamp. */
  public boolean hasSeenAllAfter(long ts) {
    return unseen.values().stream().allMatch(end -> end <= ts);
  }

  /**
   * Completes the span of a checkpoint that was installed right before a crash. To be called at the
   * start, before any entry is applied.
   */
  public void completeCopy(long lastCommitTs, long watermark) throws IOException {
    add(
        copying.headMap(lastCommitTs).keySet().stream()
            .filter(from -> !unseen.containsKey(from))
            .map(from -> new Span(Span.Kind.UNSEEN, from, lastCommitTs))
            .toList(),
        watermark);
  }

  /** Durable on return. To be called before the store gets the entries of these spans. */
  public void add(List<Span> spans, long watermark) throws IOException {
    List<Span> added =
        spans.stream()
            .filter(span -> !isReplayed(span))
            .map(this::untilStart)
            .filter(span -> span.from() <= span.to())
            .toList();
    if (added.isEmpty()) {
      return;
    }
    added.forEach(span -> endsOf(span.kind()).merge(span.from(), span.to(), Math::max));
    room -= added.size();
    if (room >= 0) {
      Files.write(file, encode(added), StandardOpenOption.APPEND);
      DurableFiles.sync(file);
    } else {
      List<Span> kept = trim(watermark);
      DurableFiles.replace(file, encode(kept));
      room = Math.max(kept.size(), 256);
    }
  }

  private boolean isReplayed(Span span) {
    return span.kind() == Span.Kind.SKIPPED && span.from() <= judgedTs && span.to() < startedTs;
  }

  /*
   * Disks go back only while their replicas are stopped. A later timestamp that the log leaps over
   * may be one of another group. Such a leap is kept as an empty span.
   */
  private Span untilStart(Span span) {
    return span.kind() == Span.Kind.SKIPPED
        ? new Span(span.kind(), span.from(), Math.max(span.from(), Math.min(span.to(), startedTs)))
        : span;
  }

  private List<Span> trim(long watermark) {
    List<Span> all = new ArrayList<>();
    KINDS.forEach(kind -> endsOf(kind).forEach((from, to) -> all.add(new Span(kind, from, to))));
    all.sort(Comparator.comparing(Timeline::isLeap).thenComparingLong(Span::to).reversed());
    List<Span> kept =
        all.stream()
            .filter(span -> isLeap(span) || span.to() > watermark)
            .limit(MAX_SPANS)
            .toList();
    all.subList(kept.size(), all.size()).forEach(span -> endsOf(span.kind()).remove(span.from()));
    return kept;
  }

  private static boolean isLeap(Span span) {
    return span.kind() == Span.Kind.SKIPPED && span.from() < span.to();
  }

  private static byte[] encode(List<Span> spans) {
    ByteBuffer bytes = ByteBuffer.allocate(spans.size() * SPAN_BYTES);
    for (Span span : spans) {
      bytes.put((byte) (KINDS.indexOf(span.kind()) + 1)).putLong(span.from()).putLong(span.to());
    }
    return bytes.array();
  }
}
