// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Lets a test see, delay and drop the single messages of a node.
 *
 * @param incoming stands in front of everything at the node's port
 * @param outgoing sees the calls of Kvorum's own service that the node makes
 */
public record Wiretap(ServerInterceptor incoming, ClientInterceptor outgoing) {

  /** The builder of a node, as such a test sees it. */
  public interface Target {

    /** Call it after the TLS settings, if there are any. */
    void tap(Wiretap wiretap);
  }
}
