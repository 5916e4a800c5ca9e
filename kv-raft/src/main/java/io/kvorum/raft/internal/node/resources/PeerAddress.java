// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.InvalidArgumentException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A replica's name in its group and the address it listens on.
 *
 * @param id 1 to 64 letters, digits, '-', '_' or '.'
 * @param port 1 to 65535; 0 for any free one, only in a group of one
 */
public record PeerAddress(String id, String host, int port) {

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final int MAX_PORT = 65535;

  /** Reads {@code host:port}; an IPv6 host stands in brackets. */
  public static PeerAddress of(String id, String address) {
    checkId(id);
    int colon = address.lastIndexOf(':');
    if (colon < 1) {
      throw new InvalidArgumentException(
          "address \"" + address + "\" of peer " + id + " is not of the form host:port");
    }
    String host = address.substring(0, colon);
    boolean brackets = host.startsWith("[") && host.endsWith("]");
    if (host.isBlank() || (host.indexOf(':') >= 0 && !brackets)) {
      throw new InvalidArgumentException(
          "host \"" + host + "\" of peer " + id + " is invalid; write IPv6 as [address]:port");
    }
    return new PeerAddress(
        id, brackets ? host.substring(1, host.length() - 1) : host, port(id, address, colon));
  }

  /** Reads {@code n1=host:port,n2=host:port,...}: the members by id, in that order. */
  public static Map<String, PeerAddress> group(String peers) {
    Map<String, PeerAddress> members = new LinkedHashMap<>();
    Map<String, String> owners = new LinkedHashMap<>();
    for (String part : peers.split(",", -1)) {
      int equals = part.indexOf('=');
      if (equals < 1) {
        throw new InvalidArgumentException(
            "group entry \"" + part.trim() + "\" is not of the form id=host:port");
      }
      PeerAddress member = of(part.substring(0, equals).trim(), part.substring(equals + 1).trim());
      if (members.put(member.id(), member) != null) {
        throw new InvalidArgumentException("peer id " + member.id() + " is in the group twice");
      }
      String owner = owners.put(member.address(), member.id());
      if (owner != null) {
        throw new InvalidArgumentException(
            "peers "
                + owner
                + " and "
                + member.id()
                + " have the same address "
                + member.address());
      }
    }
    return members;
  }

  /** {@code host:port}, as the transport wants it. */
  public String address() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  public PeerAddress withPort(int newPort) {
    return new PeerAddress(id, host, newPort);
  }

  /** Refuses an invalid id. */
  public static void checkId(String id) {
    if (!ID.matcher(id).matches()) {
      throw new InvalidArgumentException(
          "peer id \""
              + id
              + "\" is invalid: 1 to 64 letters, digits, '-', '_' and '.' are allowed");
    }
  }

  private static int port(String id, String address, int colon) {
    int port;
    try {
      port = Integer.parseInt(address.substring(colon + 1));
    } catch (NumberFormatException e) {
      port = -1;
    }
    if (port < 1 || port > MAX_PORT) {
      throw new InvalidArgumentException(
          "port \""
              + address.substring(colon + 1)
              + "\" of peer "
              + id
              + " is invalid: it must be between 1 and "
              + MAX_PORT);
    }
    return port;
  }
}
