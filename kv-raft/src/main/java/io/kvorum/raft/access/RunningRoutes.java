// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.Waiting;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.remote.Parts;
import io.kvorum.raft.remote.RunningGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The groups of running nodes as one store, as a program sees them that runs no node. */
public final class RunningRoutes {

  private static final Duration GRACE = Duration.ofSeconds(5);

  private final RunningGroup nodes;
  private final Duration timeout;

  /**
   * @param nodes the first group of the nodes
   * @param timeout of each call
   */
  public RunningRoutes(RunningGroup nodes, Duration timeout) {
    this.nodes = nodes;
    this.timeout = timeout;
  }

  /**
   * Which group holds which keys.
   *
   * @param underWay what is being moved, as a sentence; empty if nothing is
   */
  public record Shown(List<RoutedRange> ranges, String underWay) {}

  /** Which group holds which keys, in the order of the keys; none while no routes are defined. */
  public Shown ranges() {
    Parts.Reader answer = ask(new Parts.Writer().kind(RouteCalls.RANGES));
    try {
      String underWay = new String(answer.present(), UTF_8);
      List<RoutedRange> ranges = new ArrayList<>();
      while (!answer.isAtEnd()) {
        KeyRange keys = KeyRange.of(answer.bytes(), answer.bytes());
        String group = new String(answer.present(), UTF_8);
        byte[] leader = answer.bytes();
        ranges.add(
            new RoutedRange(
                keys,
                group,
                leader == null ? Optional.empty() : Optional.of(new String(leader, UTF_8))));
      }
      return new Shown(ranges, underWay);
    } catch (IOException e) {
      throw new KvException("the node has answered what cannot be read", e);
    }
  }

  /** See {@link io.kvorum.raft.KvGroups#move}. */
  public void move(KeyRange keys, String group) {
    Object unused =
        ask(
            new Parts.Writer()
                .kind(RouteCalls.MOVE)
                .number(timeout.toMillis())
                .bytes(keys.start())
                .bytes(keys.end())
                .bytes(group.getBytes(UTF_8)));
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    Object unused = ask(new Parts.Writer().kind(RouteCalls.SPLIT).bytes(key));
  }

  /** See {@link io.kvorum.raft.KvGroups#balance}. */
  public void balance() {
    Object unused = ask(new Parts.Writer().kind(RouteCalls.BALANCE).number(timeout.toMillis()));
  }

  private Parts.Reader ask(Parts.Writer call) {
    Deadline deadline = Deadline.after(timeout.plus(GRACE));
    return nodes.withOne(
        (address, links) -> {
          PeerAnswer answer =
              Waiting.until(
                  deadline,
                  links.ask(address, new PeerRequest.Call(call.message())),
                  UnavailableException::new);
          if (!(answer instanceof PeerAnswer.Result result)) {
            throw new UnavailableException(address + " has refused the call: " + answer, null);
          }
          try {
            return Problem.result(result.content());
          } catch (IOException e) {
            throw new KvException("the node has answered what cannot be read", e);
          }
        });
  }
}
