// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CodecException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.RequestId;
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class StatusTest {

  private static final long ASKED = 17;
  private static final byte[] KEY = {1, -1};

  /** One of each type. */
  static List<RuntimeException> thatCross() {
    return List.of(
        new KvException("what nobody expected"),
        new InvalidArgumentException("limit is 0"),
        new ReadTimestampCompactedException(ASKED, 23),
        new UnavailableException("no leader", null),
        new OverloadedException("too much is in flight", Duration.ofMillis(70)),
        new DiskFullException("1 byte is left", Duration.ofSeconds(3)),
        new UpgradeIncompleteException("upgrade n2, n3", List.of("n2", "n3")),
        new OutcomeUnknownException("no answer in time", null),
        new StoreFailedException("replica n2 has stopped because of a failure", null),
        new StoreCorruptException("block 7 is damaged", null),
        new UnknownGroupException("no node answers for group x"),
        new OutcomeUnknownException("lost", new RequestId(5, 6), null),
        new AddressInUseException("taken", null),
        new CancelledException("cancelled"),
        new CodecException("value", KEY, new IllegalStateException("no number")),
        new GroupExistsException("it exists"),
        new KeyLockedException(KEY),
        new LargeValueException(KEY, 1L << 40),
        new LockBusyException("jobs", Duration.ofSeconds(3)),
        new LockLostException("jobs", KEY),
        new SnapshotFormatException("cut"),
        new StoreLockedException("open", null),
        new WriteConflictException(ConflictKind.READ, KEY, 3, 4),
        new NotLeaderHereException("n2 leads"),
        new NotConfirmedException("no quorum"));
  }

  private static RuntimeException arrived(Throwable error) {
    return sent(PeerAnswer.Refused.of(error)).exception();
  }

  private static PeerAnswer.Refused sent(PeerAnswer.Refused refused) {
    try {
      return (PeerAnswer.Refused) Wire.decodeAnswer(Wire.encode(refused));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @ParameterizedTest
  @MethodSource("thatCross")
  void anExceptionArrivesAsItWas(RuntimeException sent) {
    assertThat(arrived(new CompletionException(sent)))
        .isExactlyInstanceOf(sent.getClass())
        .hasMessage(sent.getMessage())
        .usingRecursiveComparison()
        .ignoringFields(
            "stackTrace", "cause", "suppressedExceptions", "detailMessage", "newMessage")
        .isEqualTo(sent);
  }

  @Test
  void eachPublicTypeIsKnown() throws IOException, URISyntaxException {
    Set<Class<?>> known = new HashSet<>();
    thatCross().forEach(exception -> known.add(exception.getClass()));
    assertThat(publicExceptions()).hasSizeGreaterThan(15).isSubsetOf(known);
  }

  private static List<Class<?>> publicExceptions() throws IOException, URISyntaxException {
    Path api =
        Path.of(KvException.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    if (Files.isDirectory(api)) {
      return exceptionsUnder(api);
    }
    try (FileSystem jar = FileSystems.newFileSystem(api)) {
      return exceptionsUnder(jar.getPath("/"));
    }
  }

  private static List<Class<?>> exceptionsUnder(Path root) throws IOException {
    List<Class<?>> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.toList()) {
        String name = root.relativize(file).toString().replace('/', '.').replace('\\', '.');
        if (name.startsWith("io.kvorum.api.")
            && !name.contains(".internal.")
            && name.endsWith("Exception.class")) {
          Class<?> type = load(name.substring(0, name.length() - ".class".length()));
          if (Modifier.isPublic(type.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
            found.add(type);
          }
        }
      }
    }
    return found;
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void keysInAnotherGroupAreLookedForAgain() {
    assertThat(arrived(WrongShardException.forCaller())).matches(WrongShardException::isReasonOf);
  }

  @Test
  void anErrorWithoutWordsIsNamed() {
    for (Throwable error : List.of(new TimeoutException(), new IllegalStateException())) {
      assertThat(arrived(error))
          .isExactlyInstanceOf(KvException.class)
          .hasMessageContaining(error.getClass().getSimpleName())
          .hasMessageNotContaining("null");
    }
  }

  @Test
  void onlyWhatIsWrongWithTheReplicaIsAskedOfAnother() {
    List<Class<?>> ofTheReplica =
        List.of(
            KvException.class,
            UnavailableException.class,
            StoreFailedException.class,
            StoreCorruptException.class,
            NotLeaderHereException.class,
            NotConfirmedException.class);
    for (RuntimeException sent : thatCross()) {
      assertThat(Status.isOfReplica(Status.of(sent)))
          .as(sent.toString())
          .isEqualTo(ofTheReplica.contains(sent.getClass()));
    }
    assertThat(Status.isOfReplica(Status.of(WrongShardException.forCaller()))).isFalse();
  }

  @Test
  void anUnknownKindArrivesWithItsText() {
    StatusProto later = StatusProto.newBuilder().setTypeValue(99).setMessage("a text").build();

    assertThat(sent(new PeerAnswer.Refused(later)).exception())
        .isExactlyInstanceOf(KvException.class)
        .hasMessage("a text");
  }
}
