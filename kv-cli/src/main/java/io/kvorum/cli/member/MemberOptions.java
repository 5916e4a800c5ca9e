// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.cli.data.AddressOption;
import io.kvorum.cli.data.GroupOption;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.raft.internal.tools.AdminClient;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How a command reaches a running group. */
public final class MemberOptions {

  @Mixin private AddressOption at = new AddressOption();

  @Option(
      names = "--timeout",
      defaultValue = "60",
      paramLabel = "SECONDS",
      description = "how long to wait at most (default: ${DEFAULT-VALUE})")
  private long seconds;

  @Mixin private TlsFiles tls = new TlsFiles();

  /** How long a call may take. */
  public Duration timeout() {
    return Duration.ofSeconds(seconds);
  }

  /** The first group of the nodes; the connection is made at the first call. */
  public AdminClient connect() {
    return connect(new GroupOption());
  }

  /** The group that the option selects. */
  AdminClient connect(GroupOption group) {
    return tls.connector().admin(at.addresses(), timeout(), group.name());
  }
}
