// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Wire;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Transit;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.netty.channel.ConnectTimeoutException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one peer.
 *
 * <p>Thread-safe; never blocks on the network.
 */
final class PeerLink {

  /*
   * A stream that has failed stays failed, so the whole connection is replaced by a new one. After
   * a failure no new connection is tried for a moment: a dead peer then costs a field read instead
   * of a connection attempt a call.
   */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /* A failure this old says nothing: no caller may have asked since, and the peer may be back. */
  private static final long OLD_NEWS_NANOS = TimeUnit.SECONDS.toNanos(10);

  /* An idle connection can die silently, so an answer this old proves nothing. */
  private static final long PROOF_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final String WAY_BACK =
      "; stop the nodes of the unwanted cluster, move their data directories away, and"
          + " restart them so that they join";

  private final String peer;
  private final String address;
  private final String host;
  private final Network network;
  private final int longestMessage;
  private final long timeoutMillis;
  private final PeerRequest probe;
  private final long silenceMillis;
  private final Ticker ticker;
  private final ShortLock lock = new ShortLock();

  // guarded by lock
  private @Nullable Connection current;
  private long retryAtNanos;
  private @Nullable String problem;
  private @Nullable Throwable failure; // of the last connection
  private @Nullable String end;

  /**
   * @param longestMessage of an answer, in bytes
   * @param timeoutMillis after which a request that has no answer ends the connection, not counting
   *     the time of long requests on a slow link
   * @param probe a request that every living peer answers at once
   * @param silenceMillis after which a probe without an answer ends the connection; a peer that
   *     owes answers is probed after a quarter of this time
   */
  PeerLink(
      String peer,
      String address,
      Network network,
      int longestMessage,
      long timeoutMillis,
      PeerRequest probe,
      long silenceMillis) {
    this.peer = peer;
    this.address = address;
    this.host = address.substring(0, address.lastIndexOf(':'));
    this.network = network;
    this.longestMessage = longestMessage;
    this.timeoutMillis = timeoutMillis;
    this.probe = probe;
    this.silenceMillis = silenceMillis;
    this.ticker = network.ticker();
  }

  /* Compared by identity. */
  private final class Connection {
    final Network.Connection line = network.dial(address, longestMessage, end -> failed(this, end));
    final AtomicInteger owed = new AtomicInteger();
    final AtomicBoolean probed = new AtomicBoolean();
    final Queue<Transit> longRequests = new ConcurrentLinkedQueue<>(); // not yet arrived
    final AtomicLong longBytes = new AtomicLong(); // of long requests without an answer
    volatile long heardNanos; // of an answer, or when the first one became due

    CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded) {
      if (owed.getAndIncrement() == 0) {
        heardNanos = ticker.nanos();
      }
      CompletableFuture<ByteString> answer = line.ask(request, encoded);
      if (Transit.isLong(encoded.size())) {
        track(request, encoded.size(), answer);
      }
      return answer;
    }

    /* The answer may wait for a stalled peer. A probe on the same stream shows the arrival. */
    private void track(PeerRequest request, int bytes, CompletableFuture<?> answer) {
      Transit transit = new Transit(ticker.nanos(), longBytes.addAndGet(bytes));
      longRequests.add(transit);
      CompletableFuture<?> arrival =
          line.ask(request, Wire.encode(new Addressed(null, null, probe)));
      var _ = arrival.whenComplete((result, error) -> longRequests.remove(transit));
      var _ = answer.whenComplete((result, error) -> longBytes.addAndGet(-bytes));
    }

    void answered() {
      heardNanos = ticker.nanos();
      owed.decrementAndGet();
    }

    boolean isSending() {
      long now = ticker.nanos();
      return longRequests.stream().anyMatch(each -> each.isSlow(now));
    }

    boolean isSilent() {
      return owed.get() > 0
          && ticker.nanos() - heardNanos > TimeUnit.MILLISECONDS.toNanos(silenceMillis / 4);
    }
  }

  /**
   * Asks the peer as a node of a history, if known, and a member of a group; null for the first.
   */
  CompletableFuture<PeerAnswer> ask(
      @Nullable UUID history, @Nullable UUID group, PeerRequest request) {
    Connection connection;
    try {
      connection = connection();
    } catch (NeverSentException e) {
      return CompletableFuture.failedFuture(e);
    }
    // A copy: a caller that gives up completes the copy, and the answer is still to be counted.
    return ask(
            connection,
            new Addressed(history, group, peer.equals(address) ? "" : peer, request),
            timeoutMillis)
        .copy();
  }

  private CompletableFuture<PeerAnswer> ask(
      Connection connection, Addressed addressed, long millis) {
    PeerRequest request = addressed.request();
    CompletableFuture<ByteString> asked = connection.ask(request, Wire.encode(addressed));
    // Long writes delay this request twice: on their way to the leader, and to its followers.
    // A probe overtakes them, and still finds a dead connection.
    long extra = request.equals(probe) ? 0 : 2 * Transit.maxMillis(connection.longBytes.get());
    return ticker
        .orTimeout(asked, millis + extra, TimeUnit.MILLISECONDS)
        .handle((answer, error) -> decode(answer(connection, answer, error)));
  }

  /**
   * Checks whether the connection has died silently, as it does when a host loses its power or a
   * device on the path drops the connection. To be called every now and then.
   */
  void poll() {
    Connection connection;
    try (var _ = lock.hold()) {
      connection = current;
    }
    if (connection != null && connection.isSilent() && !connection.probed.getAndSet(true)) {
      CompletableFuture<PeerAnswer> _ =
          ask(connection, new Addressed(null, null, probe), silenceMillis)
              .whenComplete((answer, error) -> connection.probed.set(false));
    }
  }

  /**
   * Why the peer could not be reached when it was last asked; empty if it could, or if that was too
   * long ago to tell.
   */
  Optional<String> problem() {
    try (var _ = lock.hold()) {
      return ticker.nanos() - retryAtNanos < OLD_NEWS_NANOS
          ? Optional.ofNullable(problem)
          : Optional.empty();
    }
  }

  /** See {@link PeerLinks#needsProbe}. */
  boolean needsProbe() {
    try (var _ = lock.hold()) {
      return current == null
          || (current.owed.get() == 0
              && (problem != null || ticker.nanos() - current.heardNanos > PROOF_NANOS));
    }
  }

  /** See {@link PeerLinks#isSending}. */
  boolean isSending() {
    try (var _ = lock.hold()) {
      return current != null && current.isSending();
    }
  }

  /** Whether it is a connection to this address. */
  boolean isTo(String other) {
    return address.equals(other);
  }

  boolean isClosed() {
    try (var _ = lock.hold()) {
      return end != null;
    }
  }

  void close(String why) {
    Connection last;
    try (var _ = lock.hold()) {
      end = why;
      last = current;
      current = null;
    }
    if (last != null) {
      last.line.close(new IOException(why));
    }
  }

  private ByteString answer(
      Connection connection, @Nullable ByteString answer, @Nullable Throwable error) {
    connection.answered();
    if (error != null || answer == null) {
      Throwable cause = error == null ? new IOException("no answer") : CompletionCause.of(error);
      failed(connection, cause);
      throw new CompletionException(
          hadNoConnection(cause)
              ? neverSent(cause)
              : cause); // a NeverSentException too, of a stream that had ended
    }

    return answer;
  }

  private PeerAnswer decode(ByteString message) {
    if (!Wire.isCurrent(message)) { // the peer could not read the request either
      return PeerAnswer.Refused.OTHER_PROTOCOL;
    }
    PeerAnswer answer;
    try {
      answer = Wire.decodeAnswer(message);
    } catch (IOException e) {
      throw new CompletionException(e);
    }

    String stranger =
        answer instanceof PeerAnswer.OtherNode other
            ? "a different node, " + other.id() + ", answers at its address " + address
            : answer instanceof PeerAnswer.OtherHistory ? otherHistory() : null;
    noteError(stranger);
    if (stranger != null) {
      String why = peer + " could not be reached: " + stranger;
      throw new CompletionException(
          answer instanceof PeerAnswer.OtherNode
              ? new NeverSentException.OtherNode(why)
              : new NeverSentException.OtherHistory(why));
    }
    return answer;
  }

  /* Only a replica probes for the term, and has a data directory. */
  private String otherHistory() {
    return "it has another history, because it was founded or restored separately"
        + (probe instanceof PeerRequest.TermProbe ? WAY_BACK : "");
  }

  private void noteError(@Nullable String why) {
    try (var _ = lock.hold()) {
      problem = why;
      if (why != null) {
        retryAtNanos = ticker.nanos();
      }
    }
  }

  private Connection connection() throws NeverSentException {
    try (var _ = lock.hold()) {
      if (end != null) {
        throw new NeverSentException(end, null);
      }
      if (current == null) {
        if (failure != null && ticker.nanos() - retryAtNanos < 0) {
          throw neverSent(failure);
        }
        current = new Connection();
      }
      return current;
    }
  }

  private void failed(Connection connection, Throwable cause) {
    try (var _ = lock.hold()) {
      if (current != connection) {
        return;
      }
      current = null;
      retryAtNanos = ticker.nanos() + PAUSE_NANOS;
      problem = reason(cause);
      failure = cause;
    }
    connection.line.fail(cause);
  }

  private NeverSentException neverSent(Throwable cause) {
    return isDenied(cause)
        ? new NeverSentException.AccessDenied(reason(cause))
        : new NeverSentException(peer + " could not be reached: " + reason(cause), cause);
  }

  /* A port refuses a stream before it reads a request. */
  private static boolean isDenied(Throwable error) {
    return Status.fromThrowable(error).getCode() == Status.Code.PERMISSION_DENIED;
  }

  private static boolean hadNoConnection(Throwable error) {
    return isDenied(error)
        || find(error, ConnectException.class) != null
        || find(error, NoRouteToHostException.class) != null
        || find(error, UnresolvedAddressException.class) != null
        || find(error, NotSslRecordException.class) != null
        || find(error, SSLHandshakeException.class) != null;
  }

  static boolean isSilence(Throwable error) {
    return find(error, ConnectTimeoutException.class) != null
        || find(error, TimeoutException.class) != null;
  }

  /* The reason for people; equal errors give equal text. */
  private String reason(Throwable error) {
    CertificateException distrust = find(error, CertificateException.class);
    if (distrust != null) {
      return String.valueOf(distrust.getMessage());
    } else if (isDenied(error)) {
      return String.valueOf(Status.fromThrowable(error).getDescription());
    } else if (find(error, UnresolvedAddressException.class) != null) {
      return "unknown host " + host;
    } else if (find(error, NoRouteToHostException.class) != null) {
      return "no route to " + host;
    } else if (isSilence(error)) {
      return "no answer";
    } else if (find(error, ConnectException.class) != null) {
      return "connection refused";
    } else if (find(error, NotSslRecordException.class) != null) {
      return "it does not speak TLS";
    } else if (find(error, SSLHandshakeException.class) != null) {
      return "it refuses the certificate of this replica; see its log for the reason";
    } else if (find(error, StatusRuntimeException.class) != null
        || find(error, StatusException.class) != null) {
      return "connection lost";
    }
    return String.valueOf(error.getMessage());
  }

  private static <T extends Throwable> @Nullable T find(Throwable error, Class<T> kind) {
    for (Throwable t = error; t != null; t = t.getCause()) {
      if (kind.isInstance(t)) {
        return kind.cast(t);
      }
    }
    return null;
  }
}
