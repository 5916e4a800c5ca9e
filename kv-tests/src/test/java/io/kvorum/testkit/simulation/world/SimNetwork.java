// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.AddressInUseException;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Connection;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The network between all machines. Kvorum's own calls travel on connections, which behave as TCP
 * does: a cut holds messages back, and a reset loses them. Raft's messages travel alone, and are
 * late, lost or repeated one by one.
 */
public final class SimNetwork {

  /** What listens at an address. */
  interface Port {
    Endpoint endpoint();

    Connection accept();

    /** A message of Raft has arrived. */
    void receive(RaftMessage message);
  }

  private record Direction(String from, String to) {}

  /** Raft's messages and the calls between nodes travel on separate connections. */
  private record Lane(Direction direction, boolean isOfRaft) {}

  private static final long CONNECT_NANOS = SECONDS.toNanos(3);
  private static final long RESEND_NANOS = MILLISECONDS.toNanos(200);

  /** After this time the keep-alive of a port ends a connection whose caller has vanished. */
  private static final long KEEP_ALIVE_NANOS = SECONDS.toNanos(60);

  private final Kernel kernel;
  private final Random random;
  private final Map<String, Port> ports = new HashMap<>();
  private final Map<Direction, Integer> cuts = new HashMap<>();
  private final Map<String, Long> delays = new HashMap<>();
  private final Map<String, Integer> unreliable = new HashMap<>();
  private final Map<String, Integer> hidden = new HashMap<>();
  private final Set<String> blocked = new HashSet<>();
  private final Set<Socket> sockets = new LinkedHashSet<>();
  private final Map<Lane, Long> busyUntil = new HashMap<>();
  private int bytesPerMilli; // 0: unlimited
  private long requestBytes;

  public SimNetwork(Kernel kernel) {
    this.kernel = kernel;
    this.random = new Random(kernel.random().nextLong());
  }

  /** The bytes of all requests so far, without those of Raft. */
  public long requestBytes() {
    return requestBytes;
  }

  // ---- faults --------------------------------------------------------------------------------

  /** Lets nothing pass in one direction, until the result is run. */
  public Runnable cut(String from, String to) {
    Direction direction = new Direction(from, to);
    cuts.merge(direction, 1, Integer::sum);
    return () -> cuts.computeIfPresent(direction, (same, count) -> count == 1 ? null : count - 1);
  }

  /**
   * Lets nobody find a machine at its address, until the result is run. Its own calls are answered,
   * as are those of a new pod that DNS does not tell yet.
   */
  public Runnable hide(String machine) {
    hidden.merge(machine, 1, Integer::sum);
    List.copyOf(sockets).stream().filter(each -> each.reaches(machine)).forEach(Socket::reset);
    return () -> hidden.computeIfPresent(machine, (same, count) -> count == 1 ? null : count - 1);
  }

  /** Refuses the connections that a machine opens, until the result is run. It can be called. */
  public Runnable blockOutgoing(String machine) {
    blocked.add(machine);
    List.copyOf(sockets).stream()
        .filter(each -> each.caller.machine.equals(machine))
        .forEach(Socket::reset);
    return () -> blocked.remove(machine);
  }

  /** Delays each message from or to a machine by up to this time, until the result is run. */
  public Runnable delay(String machine, long nanos) {
    delays.put(machine, nanos);
    return () -> delays.remove(machine);
  }

  /**
   * Limits the bandwidth of all links, until the result is run. Appends wait for each other, and so
   * do forwarded writes. Other messages overtake them, as they do on streams of their own.
   */
  public Runnable throttle(int bytesPerMilli) {
    this.bytesPerMilli = bytesPerMilli;
    return () -> this.bytesPerMilli = 0;
  }

  boolean isThrottled() {
    return bytesPerMilli > 0;
  }

  private void afterTransfer(
      Endpoint from, Endpoint to, boolean isOfRaft, long bytes, Runnable sent) {
    if (bytes == 0 || !isThrottled()) {
      sent.run();
      return;
    }
    Lane link = new Lane(new Direction(from.machine, to.machine), isOfRaft);
    long end =
        Math.max(kernel.nanos(), busyUntil.getOrDefault(link, 0L))
            + MILLISECONDS.toNanos(bytes) / bytesPerMilli;
    busyUntil.put(link, end);
    from.process.later(end - kernel.nanos(), sent);
  }

  /** Loses so many of 100 Raft messages from or to a machine, and repeats as many. */
  public Runnable garble(String machine, int percent) {
    unreliable.put(machine, percent);
    return () -> unreliable.remove(machine);
  }

  /** Resets the connections of a machine. The messages on them are lost. */
  public void reset(String machine) {
    for (Socket socket : List.copyOf(sockets)) {
      if (socket.caller.machine.equals(machine) || socket.reaches(machine)) {
        socket.reset();
      }
    }
  }

  /**
   * Ends a process.
   *
   * @param isSilent whether its machine goes with it, so that no peer is told
   */
  public void kill(Endpoint endpoint, boolean isSilent) {
    endpoint.isGone = true;
    ports.values().removeIf(port -> port.endpoint().isGone);
    for (Socket socket : List.copyOf(sockets)) {
      if (socket.caller.isGone || (socket.port != null && socket.port.endpoint().isGone)) {
        if (!isSilent) {
          socket.reset();
        } else if (socket.caller.isGone) {
          socket.caller.process.later(KEEP_ALIVE_NANOS, socket::reset);
        }
      }
    }
  }

  // ---- ports and Raft's messages -------------------------------------------------------------

  void listen(String address, Port port) {
    if (!port.endpoint().isGone && ports.putIfAbsent(address, port) != null) {
      throw new AddressInUseException(address + " is in use", null);
    }
  }

  void close(String address, Port port) {
    if (ports.remove(address, port)) {
      List.copyOf(sockets).stream().filter(each -> port.equals(each.port)).forEach(Socket::reset);
    }
  }

  private @Nullable Port find(Endpoint caller, String address) {
    Port port = blocked.contains(caller.machine) ? null : ports.get(address);
    return port == null || hidden.containsKey(port.endpoint().machine) ? null : port;
  }

  /** Sends a message of Raft to whatever listens at an address. Returns false if nothing does. */
  boolean send(Endpoint from, String address, RaftMessage message) {
    Port port = find(from, address);
    if (port != null) {
      Runnable arrival =
          () -> {
            if (port.equals(ports.get(address))) {
              port.receive(message);
            }
          };
      afterTransfer(
          from,
          port.endpoint(),
          true,
          message.body().bytes(),
          () -> carry(from, port.endpoint(), arrival));
    }
    return port != null;
  }

  /** Runs a task at another endpoint as a message of Raft arrives: never, once or twice. */
  void carry(Endpoint from, Endpoint to, Runnable arrival) {
    if (from.isGone || isCut(from, to)) {
      return;
    }
    int percent =
        Math.max(unreliable.getOrDefault(from.machine, 0), unreliable.getOrDefault(to.machine, 0));
    int fate = percent == 0 ? 100 : random.nextInt(100);
    Runnable ifThere =
        () -> {
          if (!to.isGone) {
            arrival.run();
          }
        };
    if (fate >= percent) {
      to.process.later(latency(from, to), ifThere);
    }
    if (fate >= percent && fate < 2 * percent) {
      to.process.later(MILLISECONDS.toNanos(random.nextInt(3_000)), ifThere);
    }
  }

  private boolean isCut(Endpoint from, Endpoint to) {
    return !cuts.isEmpty() && cuts.containsKey(new Direction(from.machine, to.machine));
  }

  private long latency(Endpoint from, Endpoint to) {
    long extra =
        Math.max(delays.getOrDefault(from.machine, 0L), delays.getOrDefault(to.machine, 0L));
    return MICROSECONDS.toNanos(100 + random.nextInt(900)) + (long) (extra * random.nextDouble());
  }

  // ---- connections ---------------------------------------------------------------------------

  /** The network as one process sees it. */
  public Network of(Endpoint caller) {
    Ticker ticker = caller.process.scheduler(caller.machine);
    return new Network() {
      @Override
      public Network.Connection dial(
          String address, int longestMessage, Consumer<Throwable> ended) {
        return new Socket(caller, address, ended);
      }

      @Override
      public Ticker ticker() {
        return ticker;
      }

      @Override
      public void poll() {}

      @Override
      public boolean isPlain() {
        return true;
      }
    };
  }

  /** One direction of a connection. Its messages arrive in order. */
  private final class Pipe {
    private record Packet(long dueNanos, Runnable arrival) {}

    private final Deque<Packet> packets = new ArrayDeque<>();
    private final Socket socket;
    private final Endpoint from;
    private final Endpoint to;

    Pipe(Socket socket, Endpoint from, Endpoint to) {
      this.socket = socket;
      this.from = from;
      this.to = to;
    }

    void send(Runnable arrival) {
      if (!from.isGone) {
        long latency = latency(from, to);
        packets.add(new Packet(kernel.nanos() + latency, arrival));
        if (packets.size() == 1) {
          to.process.later(latency, this::deliver);
        }
      }
    }

    private void deliver() {
      if (socket.isReset || (to.isGone && to.equals(socket.caller))) {
        packets.clear();
      } else if (to.isGone && ports.containsKey(socket.address) && !isCut(from, to)) {
        socket.reset(); // the machine is back, and knows no such connection
      } else if (to.isGone || isCut(from, to)) {
        if (!from.isGone && socket.end == null) {
          to.process.later(RESEND_NANOS, this::deliver);
        } else if (!to.isGone) {
          to.process.later(KEEP_ALIVE_NANOS, socket::reset);
        }
      } else {
        Packet packet = packets.remove();
        if (!packets.isEmpty()) {
          to.process.later(Math.max(0, packets.element().dueNanos - kernel.nanos()), this::deliver);
        }
        packet.arrival.run();
      }
    }
  }

  private final class Socket implements Network.Connection {
    private record Call(long number, ByteString request, CompletableFuture<ByteString> answer) {}

    private record Open(Connection answering, Pipe out, Pipe back) {}

    private final Endpoint caller;
    private final String address;
    private final Consumer<Throwable> ended;
    private final Map<Long, Call> unanswered = new LinkedHashMap<>();
    private long calls;
    private @Nullable Port port;
    private @Nullable Open open;
    private @Nullable Throwable end; // as the caller sees it
    private boolean isReset;

    Socket(Endpoint caller, String address, Consumer<Throwable> ended) {
      this.caller = caller;
      this.address = address;
      this.ended = ended;
      long giveUp = kernel.nanos() + CONNECT_NANOS;
      caller.process.later(latency(caller, caller), () -> connect(giveUp));
    }

    private void connect(long giveUpNanos) {
      Port found = find(caller, address);
      if (end != null) {
        return;
      } else if (found == null || caller.isGone || kernel.nanos() >= giveUpNanos) {
        end(new ConnectException("no connection to " + address));
      } else if (isCut(caller, found.endpoint()) || isCut(found.endpoint(), caller)) {
        caller.process.later(SECONDS.toNanos(1), () -> connect(giveUpNanos));
      } else {
        port = found;
        Open opened =
            new Open(
                new Accepted(found),
                new Pipe(this, caller, found.endpoint()),
                new Pipe(this, found.endpoint(), caller));
        open = opened;
        sockets.add(this);
        unanswered.values().forEach(call -> send(opened, call));
      }
    }

    boolean reaches(String machine) {
      return port != null && port.endpoint().machine.equals(machine);
    }

    @Override
    public CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded) {
      if (end != null) {
        return CompletableFuture.failedFuture(new NeverSentException("the stream has ended", end));
      }
      requestBytes += encoded.size();
      Call call = new Call(++calls, encoded, new CompletableFuture<>());
      unanswered.put(call.number, call);
      Open on = open;
      if (on != null) {
        boolean isWrite =
            request instanceof PeerRequest.Submit || request instanceof PeerRequest.SubmitAll;
        afterTransfer(caller, on.out.to, false, isWrite ? encoded.size() : 0, () -> send(on, call));
      }
      return call.answer;
    }

    private void send(Open on, Call call) {
      on.out.send(() -> {
        var _ =
            RpcServer.answer(call.request, on.answering)
                .thenAccept(bytes ->
                    on.back.send(() -> {
                      unanswered.remove(call.number);
                      call.answer.complete(bytes);
                    }));
      });
    }

    @Override
    public void fail(Throwable why) {
      close(why);
    }

    /* What was sent before may still arrive. */
    @Override
    public void close(Throwable why) {
      if (end == null && open != null) {
        open.out.send(this::reset);
      }
      end(why);
    }

    private void end(Throwable why) {
      if (end == null) {
        end = why;
        List<Call> left = List.copyOf(unanswered.values());
        unanswered.clear();
        left.forEach(call -> call.answer.completeExceptionally(why));
        ended.accept(why);
      }
    }

    void reset() {
      if (!isReset && port != null && open != null) {
        isReset = true;
        sockets.remove(this);
        port.endpoint().process.later(latency(caller, caller), open.answering::end);
        caller.process.later(
            latency(caller, caller), () -> end(new IOException("connection lost")));
      }
    }
  }

  /** Has the port accept a connection at its first request, so in its own process. */
  private static final class Accepted implements Connection {
    private final Port port;
    private @Nullable Connection connection;

    Accepted(Port port) {
      this.port = port;
    }

    @Override
    public CompletableFuture<PeerAnswer> answer(Addressed request) {
      if (connection == null) {
        connection = port.accept();
      }
      return connection.answer(request);
    }

    @Override
    public void end() {
      if (connection != null) {
        connection.end();
      }
    }
  }
}
