// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.UnresolvedAddressException;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/** A replica with TLS closes a connection in plain text silently. */
public final class TlsHint {

  private TlsHint() {}

  /**
   * The end of the message for a first call that has failed with this error; empty if TLS is not
   * the cause.
   */
  public static String of(Network network, Throwable error) {
    boolean wasClosed = false;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException
          || cause instanceof NoRouteToHostException
          || cause instanceof UnresolvedAddressException
          || PeerLinks.isSilence(cause)) {
        return "";
      }
      wasClosed |=
          cause instanceof StatusRuntimeException
              || cause instanceof StatusException
              || cause instanceof IllegalStateException; // of a call that has just been cancelled
    }
    return wasClosed && network.isPlain()
        ? "; if it uses TLS, add --tls-cert, --tls-key and --tls-ca"
        : "";
  }
}
