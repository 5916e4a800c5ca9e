// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.nio.file.Path;
import javax.net.ssl.X509TrustManager;

/** The private certificate authorities of a server that is no node. */
public final class Authorities {

  private Authorities() {}

  /**
   * Trusts the certificates in a PEM file.
   *
   * @param what names the file in messages
   * @throws io.kvorum.api.InvalidArgumentException if it cannot be read, or holds none
   */
  public static X509TrustManager read(Path file, String what) {
    return Credentials.trust(Credentials.certificates(file, what));
  }
}
