// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.AddressInUseException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Tries addresses before Ratis does, because Ratis ends the process if an address is taken. */
public final class ListenAddress {

  private ListenAddress() {}

  /**
   * Binds the address for a moment.
   *
   * @return its port, chosen freely if the member's is 0
   * @throws AddressInUseException if it cannot be bound
   */
  public static int probe(PeerAddress member) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getByName(member.host()), member.port()));
      return socket.getLocalPort();
    } catch (IOException e) {
      throw taken(member, e);
    }
  }

  /** Netty's native transport throws no BindException, so only gRPC's words around it tell. */
  public static boolean isBindFailure(Throwable failure) {
    return failure instanceof BindException
        || (failure instanceof IOException
            && String.valueOf(failure.getMessage()).startsWith("Failed to bind"));
  }

  public static AddressInUseException taken(PeerAddress member, Throwable cause) {
    return new AddressInUseException(
        "replica "
            + member.id()
            + " cannot listen on "
            + member.address()
            + ": "
            + cause.getMessage()
            + "; stop the process that uses the port, or choose another address",
        cause);
  }
}
