// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;

/**
 * The instances that the seeds lead to now.
 *
 * @param addresses one for each instance. A name that is not known stays as it is
 * @param isOpen whether DNS decides their number, so that more may appear
 */
public record Seeds(Set<String> addresses, boolean isOpen) {

  /** Looks the names up; waits for the name server. */
  public static Seeds of(GroupSettings settings) {
    return of(settings, InetAddress::getAllByName);
  }

  static Seeds of(GroupSettings settings, MemberNames.Names names) {
    Set<String> addresses = new LinkedHashSet<>();
    boolean isOpen = false;
    for (String address : settings.join()) {
      PeerAddress seed = PeerAddress.of("seed", address);
      List<InetAddress> found = lookUp(seed.host(), names);
      boolean isName = NetUtil.createByteArrayFromIpAddressString(seed.host()) == null;
      isOpen |= isName && (found.size() > 1 || settings.join().size() == 1);
      boolean isOwn =
          found.size() == 1
              && seed.port() == settings.self().port()
              && lookUp(settings.self().host(), names).equals(found);
      if (found.size() > 1) {
        for (InetAddress one : found) {
          // A certificate is for the name of an instance more often than for its address.
          String host =
              settings.node().transport().tls() == null
                  ? one.getHostAddress()
                  : one.getCanonicalHostName();
          addresses.add(new PeerAddress(seed.id(), host, seed.port()).address());
        }
      } else {
        addresses.add(isOwn ? settings.self().address() : address);
      }
    }
    return new Seeds(addresses, isOpen);
  }

  /* Of one IP version: an instance has an address of each, and listens on the first. */
  private static List<InetAddress> lookUp(String host, MemberNames.Names names) {
    try {
      InetAddress[] all = names.lookUp(host);
      return Arrays.stream(all)
          .filter(one -> one.getAddress().length == all[0].getAddress().length)
          .distinct()
          .toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }
}
