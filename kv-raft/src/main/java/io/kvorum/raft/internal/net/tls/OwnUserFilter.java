// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.LoggerFactory;

/**
 * Refuses the calls in plain text of all users but this process's own and root. Linux lists the
 * other end of a loopback connection with its user, see proc_net(5). Thread-safe.
 */
final class OwnUserFilter extends ServerTransportFilter implements ServerInterceptor {

  private static final Attributes.Key<AtomicReference<Status>> VERDICT =
      Attributes.Key.create("kvorum-user");
  private static final Status UNKNOWN =
      refusal(Status.UNAVAILABLE, "a user that the kernel does not name");
  private static final Path PROCESS = Path.of("/proc/self");
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  // The columns of a socket's line.
  private static final int USER = 7;
  private static final int INODE = 9;

  private record Listed(String user, String inode) {}

  private final RateLimitedLog warnings =
      new RateLimitedLog(LoggerFactory.getLogger(OwnUserFilter.class));

  @Override
  public Attributes transportReady(Attributes connection) {
    boolean isPlain = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null;
    return connection.toBuilder()
        .set(VERDICT, new AtomicReference<>(isPlain ? UNKNOWN : Status.OK))
        .build();
  }

  /* A lookup can fail for a moment, so only the user of a connection is remembered. */
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Attributes connection = call.getAttributes();
    Status verdict =
        connection
            .get(VERDICT)
            .updateAndGet(last -> last.getCode() == UNKNOWN.getCode() ? judge(connection) : last);
    if (verdict.isOk()) {
      return next.startCall(call, headers);
    } else if (!verdict.equals(UNKNOWN)) { // that caller has gone, or tries again
      warnings.say("a call was refused: " + verdict.getDescription());
    }
    call.close(verdict, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static Status judge(Attributes connection) {
    var caller = (InetSocketAddress) connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    var node = (InetSocketAddress) connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
    try {
      Optional<Listed> socket = listed("tcp6", entry(caller, 16) + " " + entry(node, 16));
      if (socket.isEmpty() && caller.getAddress().getAddress().length == 4) {
        socket = listed("tcp", entry(caller, 4) + " " + entry(node, 4));
      }
      return socket.isEmpty() ? UNKNOWN : judge(socket.get());
    } catch (IOException | UncheckedIOException e) {
      return refusal(UNKNOWN, "a user that cannot be looked up (" + e + ")");
    }
  }

  private static Status judge(Listed socket) throws IOException {
    String own = Integer.toUnsignedString((Integer) Files.getAttribute(PROCESS, "unix:uid"));
    if (!socket.user().equals(own) && !socket.user().equals("0")) {
      return refusal(Status.PERMISSION_DENIED, "user " + socket.user());
    } else if (UnmappedUsers.areListedAs(socket.user()) && !UnmappedUsers.lack(socket.inode())) {
      return refusal(Status.PERMISSION_DENIED, "a user from outside its user namespace");
    }
    return Status.OK;
  }

  private static Status refusal(Status kind, String stranger) {
    return kind.withDescription(
        "without TLS this node admits only its own user and root, not "
            + stranger
            + "; connect as the node's user, or give the node tls(...) or insecureTransport()");
  }

  /* A socket that its process has closed has no inode, and may be listed as root's. */
  private static Optional<Listed> listed(String table, String ends) throws IOException {
    Path file = PROCESS.resolve("net").resolve(table);
    try (Stream<String> lines = Files.exists(file) ? Files.lines(file, US_ASCII) : Stream.empty()) {
      return lines
          .filter(line -> line.contains(": " + ends))
          .map(line -> line.strip().split(" +", -1))
          .filter(columns -> !columns[INODE].equals("0"))
          .map(columns -> new Listed(columns[USER], columns[INODE]))
          .findFirst();
    }
  }

  /* Words of 32 bits in the host's byte order. A socket of IPv6 maps an address of IPv4. */
  private static String entry(InetSocketAddress end, int addressBytes) {
    byte[] address = end.getAddress().getAddress();
    ByteBuffer words = ByteBuffer.allocate(addressBytes).order(ByteOrder.nativeOrder());
    if (address.length < addressBytes) {
      words.position(10).putShort((short) -1);
    }
    words.put(address).flip();
    StringBuilder text = new StringBuilder();
    while (words.hasRemaining()) {
      text.append(HEX.toHexDigits(words.getInt()));
    }
    return text + ":" + HEX.toHexDigits((short) end.getPort());
  }
}
