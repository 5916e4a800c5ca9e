// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.jgroups;

import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG4;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.RaftHandle;

/** Starts a channel, with the protocols of the stack that the library comes with, over TCP. */
public final class JgroupsRaft implements TargetFactory {

  /** Above what a run writes, so that the log is never replaced by a snapshot. */
  private static final long LOG_BYTES = 64L << 30;

  @Override
  public Target start(Path folder, Place place) throws Exception {
    List<InetSocketAddress> addresses = new ArrayList<>();
    List<String> members = new ArrayList<>();
    for (int i = 0; i < place.ports().size(); i++) {
      addresses.add(new InetSocketAddress(place.hosts().get(i), place.ports().get(i)));
      members.add("n" + addresses.size());
    }
    String name = members.get(place.self());
    RAFT raft =
        new RAFT()
            .members(members)
            .raftId(name)
            .logDir(folder.toString())
            .logUseFsync(true)
            .maxLogSize(LOG_BYTES);
    JChannel channel = channel(addresses, place.self(), raft).name(name);
    RaftHandle handle = new RaftHandle(channel, new MapMachine());
    channel.connect("bench");
    return new JgroupsTarget(handle);
  }

  private static JChannel channel(List<InetSocketAddress> addresses, int self, RAFT raft)
      throws Exception {
    TCP tcp = new TCP();
    tcp.setBindAddress(addresses.get(self).getAddress());
    tcp.setBindPort(addresses.get(self).getPort());
    TCPPING ping = new TCPPING();
    ping.setInitialHosts(addresses);
    return new JChannel(
        tcp,
        ping,
        new MERGE3(),
        new FD_ALL3(),
        new VERIFY_SUSPECT2(),
        new NAKACK2(),
        new UNICAST3(),
        new STABLE(),
        new NO_DUPES(),
        new GMS().setJoinTimeout(2_000),
        new UFC(),
        new MFC(),
        new FRAG4(),
        new ELECTION(),
        raft,
        new REDIRECT());
  }
}
