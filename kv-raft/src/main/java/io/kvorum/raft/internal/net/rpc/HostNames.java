// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.api.InvalidArgumentException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host names of replicas, for channels whose target is made by {@link #target}.
 *
 * <p>gRPC's own resolver writes a warning with a stack trace to java.util.logging, past the
 * settings of the application, each time that it does not know a name; and while a replica is away
 * the resolver is asked several times a second. Here an unknown name gives an address that cannot
 * be connected to, which fails as quietly as a host with a closed port.
 */
public final class HostNames extends NameResolverProvider {

  private static final String SCHEME = "kvorum";
  private static final Pattern ADDRESS =
      Pattern.compile("([^\\s:\\[\\]]+|\\[[^\\s\\[\\]]+\\]):[0-9]{1,5}");

  static {
    // Registered with Ratis's shaded gRPC. No other code uses this scheme for its targets.
    NameResolverRegistry.getDefaultRegistry().register(new HostNames());
  }

  private HostNames() {}

  /**
   * Refuses an address that is not written {@code host:port}.
   *
   * @throws InvalidArgumentException naming the address
   */
  public static void check(String address) {
    if (!ADDRESS.matcher(address).matches()) {
      throw new InvalidArgumentException(
          "address \"" + address + "\" is not of the form host:port");
    }
  }

  /** The target of a channel to this address, {@code host:port}. */
  public static String target(String address) {
    try {
      return new URI(SCHEME, "", "/" + address, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("invalid address: " + address, e);
    }
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new Resolver(target.getPath().substring(1), args);
  }

  /* Called in the channel's synchronization context, but for lookUp. */
  private static final class Resolver extends NameResolver {

    private final String address;
    private final Args args;
    private @Nullable Listener2 listener;
    private boolean underWay;

    Resolver(String address, Args args) {
      this.address = address;
      this.args = args;
    }

    @Override
    public String getServiceAuthority() {
      return address;
    }

    @Override
    public void start(Listener2 whoAsks) {
      listener = whoAsks;
      refresh();
    }

    @Override
    public void refresh() {
      if (!underWay) {
        underWay = true;
        args.getOffloadExecutor().execute(this::lookUp);
      }
    }

    private void lookUp() {
      ResolutionResult found =
          ResolutionResult.newBuilder()
              .setAddressesOrError(StatusOr.fromValue(addresses(address)))
              .build();
      args.getSynchronizationContext()
          .execute(() -> {
            underWay = false;
            if (listener != null) {
              listener.onResult(found);
            }
          });
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }

  private static List<EquivalentAddressGroup> addresses(String address) {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    int port = Integer.parseInt(address.substring(colon + 1));
    try {
      return Arrays.stream(InetAddress.getAllByName(host))
          .map(found -> group(new InetSocketAddress(found, port)))
          .toList();
    } catch (UnknownHostException e) {
      return List.of(group(InetSocketAddress.createUnresolved(host, port)));
    }
  }

  private static EquivalentAddressGroup group(SocketAddress address) {
    return new EquivalentAddressGroup(address);
  }
}
