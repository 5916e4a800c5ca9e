// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.FileAppender;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The files of a folder read back as written, and a cut or a flipped bit never reads as sound. */
class BackupFormatProperties {

  private static final int HARMS = 30;

  private Path folder = Path.of("");

  @BeforeTry
  void create() throws IOException {
    folder = Files.createTempDirectory("backups");
    Files.createDirectory(LogFile.directory(folder));
  }

  @AfterTry
  void delete() throws IOException {
    DurableFiles.deleteTree(folder);
  }

  @Property(tries = 20)
  void aLogFileTellsACutFromAChange(@ForAll long seed, @ForAll boolean isFirst) throws IOException {

    Random random = new Random(seed);
    LogPosition position = new LogPosition(1 + random.nextInt(9), random.nextInt(1000));
    LogFile file = LogFile.at(folder, position);
    NavigableMap<Long, LogReplay.Entry> byEnd = new TreeMap<>();
    try (FileAppender writer = file.create()) {
      for (int i = random.nextInt(6); i >= 0; i--) {
        position = new LogPosition(position.term() + random.nextInt(2), position.index() + 1);
        byte[] command = new byte[random.nextInt(20)];
        random.nextBytes(command);
        var entry =
            new LogReplay.Entry(
                position, random.nextBoolean() ? null : ByteString.copyFrom(command));
        long before = Files.size(file.path());
        byEnd.put(before + LogFile.append(entry, writer), entry);
      }
    }
    assertThatThrownBy(() -> file.create()).hasMessageContaining("is not overwritten");
    if (isFirst) {
      rewriteAsVersionOne(file, byEnd);
    }
    assertReads(file, byEnd.values(), false);
    byte[] whole = Files.readAllBytes(file.path());
    for (int i = 0; i < HARMS; i++) {
      int at = random.nextInt(whole.length);
      boolean isFlip = random.nextBoolean();
      Files.write(file.path(), isFlip ? flipped(whole, at, random) : Arrays.copyOf(whole, at));
      assertReads(file, byEnd.headMap((long) at, true).values(), isFlip);
    }
  }

  /* Version 1 has another head, and no checksum of an entry's first 20 bytes. */
  private static void rewriteAsVersionOne(LogFile file, NavigableMap<Long, LogReplay.Entry> byEnd)
      throws IOException {
    byte[] two = Files.readAllBytes(file.path());
    int head = 24;
    two["KVLOG ".length()] = '1';
    CRC32C crc = new CRC32C();
    crc.update(two, 0, head);
    ByteBuffer one = ByteBuffer.allocate(two.length).put(two, 0, head).putInt((int) crc.getValue());
    int begin = one.position();
    for (long end : List.copyOf(byEnd.keySet())) {
      one.put(two, begin, 20).put(two, begin + 24, (int) end - begin - 24);
      byEnd.put((long) one.position(), byEnd.remove(end));
      begin = (int) end;
    }
    Files.write(file.path(), Arrays.copyOf(one.array(), one.position()));
  }

  private static void assertReads(
      LogFile file, Collection<LogReplay.Entry> expected, boolean isDamaged) throws IOException {
    List<LogReplay.Entry> found = new ArrayList<>();
    assertThat(file.read((same, entry) -> found.add(entry)).isDamaged()).isEqualTo(isDamaged);
    assertThat(found).containsExactlyElementsOf(expected);
  }

  @Property(tries = 20)
  void theNotedEndIsWholeOrRefused(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    List<LogRun> runs = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      long[] n = random.longs(10, 0, Long.MAX_VALUE).toArray();
      runs.add(
          new LogRun(
              new LogPosition(n[0], n[1]),
              new Commit(n[2], new LogPosition(n[3], n[4])),
              new HistoryName(new UUID(n[5], -n[6]), new UUID(-n[7], n[8]), n[9])));
    }
    NoteFile file = LogRun.file(folder);
    file.write(runs.stream().map(LogRun::encode).toList());
    assertThat(file.read(LogRun::decode)).isEqualTo(runs);
    assertEachHarmIsRefused(file.path(), random, () -> file.read(LogRun::decode));

    String line = runs.get(0).encode();
    file.write(List.of(line.substring(0, random.nextInt(line.lastIndexOf(' ')))));
    assertThatThrownBy(() -> file.read(LogRun::decode)).isInstanceOf(StoreCorruptException.class);
    new NoteFile(file.path(), "kvorum-end 2").write(List.of());
    assertThatThrownBy(() -> file.read(LogRun::decode)).hasMessageContaining("does not know");
  }

  /** An idle store gives each of its single backups the same timestamp. */
  @Example
  void theFileOfMomentsStaysShortAndNoPageReplacesAnother() throws IOException {
    List<RestorePoint> points =
        LongStream.rangeClosed(1, 100).mapToObj(RestorePoint::alone).toList();
    for (RestorePoint point : points) {
      for (int times = point.ts() == 20 ? 70 : 1; times > 0; times--) {
        RestorePoints.add(folder, point, new TreeSet<>(), Scheduler.SYSTEM);
      }
    }

    RestorePoints found = new RestorePoints(folder);
    assertThat(found.damage()).isEmpty();
    assertThat(found.all()).isEqualTo(points);
    assertThat(Files.readAllLines(RestorePoints.file(folder))).hasSizeLessThan(40);
  }

  @Property(tries = 10)
  void anEarlierMomentNeverPassesForTheNewest(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    List<RestorePoint> written = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      long ts = LogTime.ofMillis(i * 1000L + random.nextInt(1000));
      written.add(
          new RestorePoint(
              ts,
              ts - random.nextInt(99),
              Set.of("a", "b" + i),
              i == 1 ? Set.of() : Set.of("a"),
              i == 3 ? Set.of("a", "c") : Set.of()));
      RestorePoints.add(folder, written.get(i - 1), new TreeSet<>(), Scheduler.SYSTEM);
    }
    assertThat(new RestorePoints(folder).all()).isEqualTo(written);
    assertEachHarmIsRefused(
        RestorePoints.note(folder).path(),
        random,
        () -> new RestorePoints(folder).newest(MvccStore.LATEST));
    byte[] whole = Files.readAllBytes(RestorePoints.file(folder));
    for (int i = 0; i < HARMS; i++) {
      Files.write(RestorePoints.file(folder), harmed(whole, random));
      RestorePoints found = new RestorePoints(folder);
      assertThat(found.damage()).isNotEmpty();
      assertThat(found.all()).isSubsetOf(written);
      for (RestorePoint moment : written) {
        if (found.all().contains(moment)) {
          assertThat(found.newest(moment.ts())).isEqualTo(moment);
        } else {
          assertThatThrownBy(() -> found.newest(moment.ts()))
              .isInstanceOf(StoreCorruptException.class);
        }
      }
    }
  }

  private static void assertEachHarmIsRefused(Path file, Random random, Callable<?> read)
      throws IOException {
    byte[] whole = Files.readAllBytes(file);
    for (int i = 0; i < HARMS; i++) {
      Files.write(file, harmed(whole, random));
      assertThatThrownBy(read::call)
          .isInstanceOf(StoreCorruptException.class)
          .hasMessageContaining(file.toString());
    }
    Files.write(file, whole);
  }

  private static byte[] harmed(byte[] whole, Random random) {
    int at = random.nextInt(whole.length);
    return random.nextBoolean() ? flipped(whole, at, random) : Arrays.copyOf(whole, at);
  }

  private static byte[] flipped(byte[] whole, int at, Random random) {
    byte[] changed = whole.clone();
    changed[at] = (byte) (changed[at] ^ (1 << random.nextInt(8)));
    return changed;
  }
}
