// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchRuntimeException;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CodecException;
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
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.internal.client.WrongShardException;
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
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ProblemTest {

  private static final long ASKED = 17;

  /** One of each type that a question to another node can end with. */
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
        new UnknownGroupException("no node answers for group x"));
  }

  /** They end writes, starts and restores, or the asking node makes them itself. */
  private static final Set<Class<?>> AT_HOME =
      Set.of(
          AddressInUseException.class,
          CancelledException.class,
          CodecException.class,
          GroupExistsException.class,
          KeyLockedException.class,
          LargeValueException.class,
          LockBusyException.class,
          LockLostException.class,
          SnapshotFormatException.class,
          StoreLockedException.class,
          WriteConflictException.class);

  private static RuntimeException arrived(Throwable error) {
    ByteString answer = Problem.answer(error, ASKED);
    return catchRuntimeException(
        () -> {
          try {
            Object unused = Problem.result(answer);
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        });
  }

  @ParameterizedTest
  @MethodSource("thatCross")
  void anExceptionArrivesAsItWas(RuntimeException sent) {
    assertThat(arrived(new CompletionException(sent)))
        .isExactlyInstanceOf(sent.getClass())
        .hasMessage(sent.getMessage())
        .usingRecursiveComparison()
        .ignoringFields("stackTrace", "cause", "suppressedExceptions")
        .isEqualTo(sent);
  }

  @Test
  void eachPublicTypeIsKnown() throws IOException, URISyntaxException {
    Set<Class<?>> known = new HashSet<>(AT_HOME);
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
        if (name.startsWith("io.kvorum.api.") && name.endsWith("Exception.class")) {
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
            StoreCorruptException.class);
    for (RuntimeException sent : thatCross()) {
      assertThat(Problem.isOfReplica(arrived(sent)))
          .as(sent.toString())
          .isEqualTo(ofTheReplica.contains(sent.getClass()));
    }
    assertThat(Problem.isOfReplica(arrived(WrongShardException.forCaller()))).isFalse();
  }

  /* An asker of an earlier or later release reads the head, which stays. */
  @Test
  void anUnknownKindArrivesWithItsText() {
    ByteString answer = Problem.answer(new KvException("a text"), 0);
    byte[] later = answer.toByteArray();
    later[0] = 99;
    assertThat(
            catchRuntimeException(
                () -> {
                  try {
                    Object unused = Problem.result(ByteString.copyFrom(later));
                  } catch (IOException e) {
                    throw new AssertionError(e);
                  }
                }))
        .isExactlyInstanceOf(KvException.class)
        .hasMessage("a text");
  }
}
