// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.ratis;

import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Entry;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.driver.Versions;
import io.kvorum.bench.peer.Place;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** A Ratis server that replicates and does nothing. */
final class RatisTarget implements Target {

  private static final int SEGMENT_MIB = 4;

  /** The group has no name of its own, so that all its servers have the same. */
  private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));

  private final RaftServer server;
  private final RaftServer.Division division;
  private final ClientId client = ClientId.randomId();

  RatisTarget(Path folder, Place place) throws IOException {
    List<RaftPeer> peers = new ArrayList<>();
    for (int i = 0; i < place.ports().size(); i++) {
      String id = "n" + (i + 1);
      peers.add(RaftPeer.newBuilder().setId(id).setAddress(place.address(i)).build());
    }
    server =
        RaftServer.newBuilder()
            .setServerId(peers.get(place.self()).getId())
            .setGroup(RaftGroup.valueOf(GROUP, peers))
            .setStateMachine(new EmptyStateMachine())
            .setProperties(properties(place, folder))
            .build();
    server.start();
    division = server.getDivision(GROUP);
  }

  /** The same settings as Kvorum's replicas have. */
  private static RaftProperties properties(Place place, Path folder) {
    RaftProperties raft = new RaftProperties();
    GrpcConfigKeys.Server.setPort(raft, place.port());
    RaftServerConfigKeys.setStorageDir(raft, List.<File>of(folder.toFile()));
    RaftServerConfigKeys.Rpc.setTimeoutMin(raft, millis(600L * place.electionFactor()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(raft, millis(1_100L * place.electionFactor()));
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(raft, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(raft, false);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(raft, false);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(raft, millis(0));
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(raft, false);
    RaftServerConfigKeys.Log.setSegmentSizeMax(raft, SizeInBytes.valueOf(SEGMENT_MIB + "MB"));
    RaftServerConfigKeys.Log.setPreallocatedSize(raft, SizeInBytes.valueOf(SEGMENT_MIB + "MB"));
    RaftServerConfigKeys.RetryCache.setExpiryTime(raft, millis(2_000));
    return raft;
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public Set<Access> offers() {
    return EnumSet.of(Access.PUT, Access.BATCH);
  }

  @Override
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("version", "Ratis " + Versions.of("ratis") + ", gRPC");
    settings.put("durability", "log fsynced; nothing is applied, one request an entry");
    settings.put(
        "other settings",
        "requests go to the group's server object; as Kvorum's: log metadata off, appender wait 0, compose off, election 600-1,100 ms");
    return settings;
  }

  @Override
  public boolean leads() {
    return division.getInfo().isLeader() && division.getInfo().isLeaderReady();
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return submit(
        UnsafeByteOperations.unsafeWrap(key).concat(UnsafeByteOperations.unsafeWrap(value)));
  }

  @Override
  public CompletableFuture<?> batch(List<Entry> entries) {
    ByteString.Output bytes = ByteString.newOutput();
    for (Entry entry : entries) {
      bytes.write(entry.key(), 0, entry.key().length);
      bytes.write(entry.value(), 0, entry.value().length);
    }
    return submit(bytes.toByteString());
  }

  private CompletableFuture<RaftClientReply> submit(ByteString command) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(division.getId())
            .setGroupId(GROUP)
            .setCallId(CallId.getAndIncrement())
            .setMessage(Message.valueOf(command))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      return ((RaftClientAsynchronousProtocol) division)
          .submitClientRequestAsync(request)
          .thenApply(RatisTarget::checked);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static RaftClientReply checked(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new IllegalStateException(String.valueOf(reply.getException()));
    }
    return reply;
  }

  @Override
  public void close() {
    try {
      server.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
