// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.net.protocol.NodeProto.AuditProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** An action for the {@link Audit} log, with named details in their order. Immutable. */
public final class AuditEvent {

  /** Longer values are cut, and one byte more shows that. */
  static final int VALUE_BYTES = 512;

  private static final int MAX_DETAILS = 16;
  private static final Pattern NAME = Pattern.compile("[a-z][a-z_-]{0,31}");

  /** The fields that only the writer of a line may set. */
  private static final Set<String> RESERVED =
      Set.of("time", "action", "node", "cluster", "caller", "from", "certificate");

  /** The actions that a node logs when it takes them. */
  private static final Set<String> OF_NODES =
      Set.of("restore", "recover", "add-member", "remove-member", "drain", "erase");

  private final AuditProto content;
  private final Origin origin;

  private AuditEvent(AuditProto content, Origin origin) {
    this.content = content;
    this.origin = origin;
  }

  public static AuditEvent of(String action, Origin origin) {
    return new AuditEvent(AuditProto.newBuilder().setAction(action).build(), origin);
  }

  /**
   * The event that a client has reported.
   *
   * @throws InvalidArgumentException if its line could pass for one of a node, or with other fields
   */
  public static AuditEvent reported(AuditProto content, Origin origin) {
    if (!NAME.matcher(content.getAction()).matches()
        || OF_NODES.contains(content.getAction())
        || content.getDetailsCount() > MAX_DETAILS
        || content.getDetailsList().stream()
            .map(AuditProto.Detail::getName)
            .anyMatch(name -> !NAME.matcher(name).matches() || RESERVED.contains(name))) {
      throw new InvalidArgumentException("the audit event has an invalid name or field");
    }
    return new AuditEvent(content, origin);
  }

  /** Adds a detail that is a key or a prefix. */
  public AuditEvent with(String name, byte[] value) {
    ByteString cut = ByteString.copyFrom(value, 0, Math.min(value.length, VALUE_BYTES + 1));
    return new AuditEvent(
        content.toBuilder()
            .addDetails(AuditProto.Detail.newBuilder().setName(name).setValue(cut))
            .build(),
        origin);
  }

  /** Adds a detail as text. */
  public AuditEvent with(String name, Object value) {
    return with(name, value.toString().getBytes(UTF_8));
  }

  /** Adds the timestamps before and after the action, named as the options of {@code kv undo}. */
  public AuditEvent between(long before, long after) {
    return with("timestamp", before).with("until", after);
  }

  /** The call that reports the event to a node. */
  public CallProto call() {
    return CallProto.newBuilder().setAudit(content).setCaller(origin.caller()).build();
  }

  AuditProto content() {
    return content;
  }

  Origin origin() {
    return origin;
  }
}
