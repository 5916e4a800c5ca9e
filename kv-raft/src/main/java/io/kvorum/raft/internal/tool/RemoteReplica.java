// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.Backups;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.tls.Dialling;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A running replica as a program sees it that is none, such as the {@code kv} command. A call
 * throws {@link UnavailableException} when the replica does not answer. A write that may have
 * reached the replica ends with {@link io.kvorum.api.OutcomeUnknownException} instead.
 */
public final class RemoteReplica implements AutoCloseable {

  /** In the place of an expiry, from a replica of 0.2.0. */
  public static final long UNKNOWN_EXPIRY = -1;

  private static final int LONGEST_ANSWER_BYTES = 300 << 20;

  /** How a replica of 0.2.0 ends its refusal of a large value, which has no code of its own. */
  private static final String LARGE_IN_0_2 = "read it with openStream";

  /** A checkpoint has two minutes to begin. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final String address;
  private final PeerLinks links;
  private final Function<Throwable, String> hint;

  /**
   * Connects with the first call.
   *
   * @param dialling in plain text, or by TLS with a certificate of a member
   */
  public RemoteReplica(String address, Dialling dialling) {
    this(address, null, dialling);
  }

  private RemoteReplica(String address, @Nullable UUID group, Dialling dialling) {
    this(
        address,
        PeerLinks.to(address, group, dialling, LONGEST_ANSWER_BYTES, TIMEOUT),
        error -> TlsHint.of(dialling, error));
  }

  private RemoteReplica(String address, PeerLinks links, Function<Throwable, String> hint) {
    this.hint = hint;
    this.address = address;
    this.links = links;
  }

  /** A new checkpoint of another member, read over a replica's own links, which stay open. */
  public static CheckpointExport.Source checkpointOf(String member, PeerLinks links) {
    return new RemoteReplica(member, links, error -> "").checkpoint();
  }

  /**
   * The replica of a further group at this node; see {@link io.kvorum.raft.KvGroups}.
   *
   * @throws UnavailableException if the node does not answer
   */
  public static RemoteReplica ofGroup(String name, String address, Dialling dialling) {
    return new RemoteReplica(address, groupId(name, address, dialling), dialling);
  }

  /* It follows from the name of the cluster. */
  static UUID groupId(String name, String address, Dialling dialling) {
    try (RemoteReplica first = new RemoteReplica(address, dialling)) {
      return NodeSettings.groupId(first.status().getOrDefault("cluster", ""), name);
    }
  }

  /** What the replica tells of itself, by name. */
  public Map<String, String> status() {
    Map<String, String> status = new LinkedHashMap<>();
    ByteString answer;
    try {
      answer = ask(CallKind.STATUS.begin());
    } catch (UnavailableException e) {
      throw new UnavailableException(e.getMessage() + hint.apply(e), e.getCause());
    }
    answer
        .toStringUtf8()
        .lines()
        .forEach(
            line -> {
              String[] parts = line.split(" ", 2);
              status.put(parts[0], parts.length < 2 ? "" : parts[1]);
            });
    return status;
  }

  /** The value of a key, read as {@link io.kvorum.api.ReplicatedKv#get(byte[])} does. */
  public byte @Nullable [] get(byte[] key) {
    ByteString answer = ask(CallKind.GET.begin().bytes(key));
    try {
      return new Parts.Reader(answer).bytes();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /**
   * The value of a key; null if there is none.
   *
   * @param loaded makes the result of a value that fits an array
   * @param large makes the result of a large value; the stream is closed afterwards
   */
  public <T> @Nullable T get(
      byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large) {
    ByteString answer;
    try {
      answer = ask(CallKind.GET.begin().bytes(key).flag(true));
    } catch (KvException e) {
      if (String.valueOf(e.getMessage()).endsWith(LARGE_IN_0_2)) {
        throw new KvException(
            address + " runs version 0.2.0, which does not send large values; upgrade it", e);
      }
      throw e;
    }
    return read(
            answer,
            parts -> {
              byte[] value = parts.bytes();
              if (value != null || parts.isAtEnd()) {
                return Optional.ofNullable(value).map(loaded);
              }
              long number = parts.number();
              try (PagedStream in = new PagedStream(offset -> next(number), () -> done(number))) {
                return Optional.of(large.apply(in));
              }
            })
        .orElse(null);
  }

  /** Writes all of it in one commit. */
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    return send(
            CallEffect.CHANGES,
            CallKind.WRITE.begin().bytes(Commands.write(mutations).toByteArray()))
        .thenApply(
            answer ->
                read(
                    answer,
                    parts ->
                        new Commit(
                            parts.number(), new LogPosition(parts.number(), parts.number()))));
  }

  /** Takes entries; false ends the walk. */
  public interface Visitor {
    /**
     * Takes the next entry.
     *
     * @param expireAt as {@link io.kvorum.fsm.interpret.AnnouncedKeys} tells it, or {@link
     *     RemoteReplica#UNKNOWN_EXPIRY}
     */
    boolean visit(KeyValue entry, long expireAt);
  }

  private record Walk(long number, boolean withExpiries) {}

  /** Walks over a range, all of it as it was at one moment. */
  public void forEach(KeyRange range, boolean reverse, Visitor visitor) {
    Parts.Writer call =
        CallKind.ENTRIES.begin().flag(reverse).bytes(range.start()).bytes(range.end()).flag(true);
    Walk walk = read(ask(call), parts -> new Walk(parts.number(), parts.addedFlag()));
    try {
      boolean goesOn = true;
      while (goesOn) {
        ByteString page = next(walk.number());
        goesOn = !page.isEmpty() && read(page, parts -> visit(parts, walk, visitor));
      }
    } finally {
      done(walk.number());
    }
  }

  private static boolean visit(Parts.Reader page, Walk walk, Visitor visitor) throws IOException {
    boolean goesOn = true;
    while (goesOn && !page.isAtEnd()) {
      KeyValue entry = new KeyValue(page.present(), page.present(), page.number());
      goesOn = visitor.visit(entry, walk.withExpiries() ? page.number() : UNKNOWN_EXPIRY);
    }
    return goesOn;
  }

  private ByteString next(long number) {
    return ask(CallKind.NEXT.begin().number(number));
  }

  /**
   * Writes a backup of everything that the replica has applied into a folder of this host, as
   * {@link io.kvorum.raft.KvNode#backup(Path)} does on the replica's own.
   */
  public Backup backup(Path folder) {
    try (RemoteCopy copy = checkpoint()) {
      return Backups.write(copy, folder, () -> false);
    }
  }

  private RemoteCopy checkpoint() {
    return read(
        ask(CallKind.COPY.begin()), parts -> new RemoteCopy(this, parts.number(), parts.present()));
  }

  /**
   * What {@link #moveLargeValues} has done.
   *
   * @param values how many it has moved
   * @param bytes of them
   * @param ended false: it goes on
   */
  public record Moved(long values, long bytes, boolean ended) {}

  /**
   * Has the replica move the bytes of large values out of the store into files beside it, where
   * they are since version 0.2; or asks how far that is. Returns at once.
   *
   * @throws KvException if it has ended early, saying why
   */
  public Moved moveLargeValues() {
    return read(
        ask(CallKind.RELOCATE.begin()),
        parts -> {
          Moved moved = new Moved(parts.number(), parts.number(), parts.flag());
          byte[] problem = parts.bytes();
          if (problem != null) {
            throw new KvException(
                moved.values() + " large values were moved, then: " + new String(problem, UTF_8));
          }
          return moved;
        });
  }

  ByteString part(long number, String path, long offset) {
    return ask(CallKind.PART.begin().number(number).number(offset).bytes(path.getBytes(UTF_8)));
  }

  /* The replica closes it by itself if it does not hear this. */
  void done(long number) {
    CompletableFuture<ByteString> unused =
        send(CallEffect.READS, CallKind.DONE.begin().number(number));
  }

  private interface Reading<T> {
    T of(Parts.Reader parts) throws IOException;
  }

  private <T> T read(ByteString answer, Reading<T> reading) {
    try {
      return reading.of(new Parts.Reader(answer));
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private KvException unreadable(IOException e) {
    return new KvException("the answer of " + address + " cannot be read: " + e.getMessage(), e);
  }

  private ByteString ask(Parts.Writer call) {
    try {
      return send(CallEffect.READS, call).join();
    } catch (CompletionException e) {
      throw CompletionCause.of(e) instanceof RuntimeException known ? known : e;
    }
  }

  private CompletableFuture<ByteString> send(CallEffect effect, Parts.Writer call) {
    return effect.result(address, links.ask(address, new PeerRequest.Call(call.message())));
  }

  @Override
  public void close() {
    links.close();
  }
}
