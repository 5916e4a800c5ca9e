// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tool.Parts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Answers programs that look at the routes of the groups, or change them. Thread-safe. */
public final class RouteCalls {

  static final int RANGES = 48;
  static final int MOVE = 49;
  static final int BALANCE = 50;
  static final int SPLIT = 51;

  /** What can be asked for. */
  public interface Routed {

    List<RoutedRange> ranges();

    /** What is on the way, as a sentence; empty if nothing is. */
    String underWay();

    void move(KeyRange keys, String group, Duration timeout);

    void split(byte[] key);

    void balance(Duration timeout);
  }

  private final Executor threads;
  private volatile @Nullable Routed routed;
  private volatile Function<PeerIdentity, Optional<String>> objections =
      sender -> Optional.of("the node is starting");

  /**
   * @param threads may wait
   */
  public RouteCalls(Executor threads) {
    this.threads = threads;
  }

  /**
   * Begins to answer.
   *
   * @param nodes as {@link Door} takes it
   */
  public void connect(Routed groups, Function<PeerIdentity, Optional<String>> nodes) {
    objections = nodes;
    routed = groups;
  }

  /** Says why somebody is none of the nodes, once that is known. */
  public Optional<String> denial(PeerIdentity sender) {
    return objections.apply(sender);
  }

  static boolean is(int kind) {
    return kind >= RANGES && kind <= SPLIT;
  }

  /** Null if it is another call. */
  public @Nullable CompletableFuture<ByteString> answer(ByteString call) {
    return !is(call.byteAt(0))
        ? null
        : CompletableFuture.supplyAsync(() -> carryOut(call), threads)
            .exceptionally(error -> Problem.answer(error, 0));
  }

  private ByteString carryOut(ByteString call) {
    Routed groups = routed;
    if (groups == null) {
      throw new UnavailableException("the node is starting", null);
    }
    try {
      Parts.Reader question = new Parts.Reader(call);
      int kind = question.kind();
      if (kind == RANGES) {
        return ranges(groups);
      } else if (kind == SPLIT) {
        groups.split(question.present());
        return Problem.none().message();
      }
      Duration timeout = Duration.ofMillis(question.number());
      if (kind == MOVE) {
        KeyRange keys = KeyRange.of(question.bytes(), question.bytes());
        groups.move(keys, new String(question.present(), UTF_8), timeout);
      } else {
        groups.balance(timeout);
      }
      return Problem.none().message();
    } catch (IOException e) {
      throw new InvalidArgumentException("the call cannot be read");
    }
  }

  private static ByteString ranges(Routed groups) {
    Parts.Writer answer = Problem.none().bytes(groups.underWay().getBytes(UTF_8));
    for (RoutedRange range : groups.ranges()) {
      answer
          .bytes(range.keys().start())
          .bytes(range.keys().end())
          .bytes(range.group().getBytes(UTF_8))
          .bytes(range.leader().map(name -> name.getBytes(UTF_8)).orElse(null));
    }
    return answer.message();
  }
}
