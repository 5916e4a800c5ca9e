// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.RoutedRange;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.tool.CallEffect;
import io.kvorum.raft.internal.tool.Parts;
import io.kvorum.raft.internal.tool.RunningGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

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
    Parts.Reader answer = ask(CallEffect.READS, new Parts.Writer().kind(RouteCalls.RANGES));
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
            CallEffect.CHANGES,
            new Parts.Writer()
                .kind(RouteCalls.MOVE)
                .number(timeout.toMillis())
                .bytes(keys.start())
                .bytes(keys.end())
                .bytes(group.getBytes(UTF_8)));
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    Object unused = ask(CallEffect.CHANGES, new Parts.Writer().kind(RouteCalls.SPLIT).bytes(key));
  }

  /** See {@link io.kvorum.raft.KvGroups#balance}. */
  public void balance() {
    Object unused =
        ask(
            CallEffect.CHANGES,
            new Parts.Writer().kind(RouteCalls.BALANCE).number(timeout.toMillis()));
  }

  private Parts.Reader ask(CallEffect effect, Parts.Writer call) {
    Deadline deadline = Deadline.after(timeout.plus(GRACE));
    return nodes.withOne(
        (address, links) -> {
          ByteString result =
              Waiting.until(
                  deadline,
                  effect.result(address, links.ask(address, new PeerRequest.Call(call.message()))),
                  effect::lost);
          try {
            return Problem.result(result);
          } catch (IOException e) {
            throw new KvException("the node has answered what cannot be read", e);
          }
        });
  }
}
