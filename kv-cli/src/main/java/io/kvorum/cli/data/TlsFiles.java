// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.tools.Connector;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The PEM files with which a command connects to a group that uses TLS: the files of a member. */
public final class TlsFiles {

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      description = "certificate of a member, if the group uses TLS")
  private @Nullable Path certificate;

  @Option(names = "--tls-key", paramLabel = "FILE", description = "key of that certificate")
  private @Nullable Path key;

  @Option(names = "--tls-ca", paramLabel = "FILE", description = "authorities of the group")
  private @Nullable Path authorities;

  /** How to connect. */
  public Connector connector() {
    if (certificate == null && key == null && authorities == null) {
      return Connector.PLAIN;
    }
    if (certificate == null || key == null || authorities == null) {
      throw new InvalidInputException("TLS needs all of --tls-cert, --tls-key and --tls-ca");
    }
    return Connector.of(TlsOptions.pem(certificate, key, authorities));
  }

  List<KeySpaceOptions.Argument> arguments() {
    List<KeySpaceOptions.Argument> given = new ArrayList<>();
    if (certificate != null && key != null && authorities != null) {
      given.add(new KeySpaceOptions.Argument("--tls-cert", certificate.toString()));
      given.add(new KeySpaceOptions.Argument("--tls-key", key.toString()));
      given.add(new KeySpaceOptions.Argument("--tls-ca", authorities.toString()));
    }
    return given;
  }
}
