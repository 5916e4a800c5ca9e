// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.text.KeyText;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the lines of the logger {@value #LOGGER}. Thread-safe.
 *
 * <pre>
 * line  := time action node [cluster] detail* caller [from] [certificate], each as name=value
 * value := letters, digits and ._:/@+- | a quoted text with \xNN for each quote, backslash and byte
 *          that is not printable; "..." follows the text if it was cut
 * </pre>
 *
 * @param node the process that writes the line
 * @param cluster empty if that process has no replica
 */
public record Audit(String node, String cluster, Ticker ticker) {

  /** Users configure this name. */
  public static final String LOGGER = "io.kvorum.audit";

  /** In a data directory: lines that wait for the next start of its node. */
  private static final String FILE = "AUDIT";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final Pattern BARE = Pattern.compile("[\\w.:/@+-]+");
  private static final Pattern UNPRINTABLE = Pattern.compile("[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]");
  private static final HexFormat ESCAPES = HexFormat.of().withPrefix("\\x");

  public void log(AuditEvent event) {
    if (LOG.isInfoEnabled()) {
      LOG.info("{}", line(event));
    }
  }

  /** Says that only this process has the line of an event. */
  public void warnUnreported(AuditEvent event, String why) {
    LOG.warn(
        "no node acknowledged an audit event ({}), so it may be missing from the audit logs. The"
            + " event: {}",
        why,
        line(event));
  }

  /**
   * Logs an action on the directory of a stopped node. A process that keeps no audit log, such as
   * {@code kv}, leaves the line in the directory for the node; durable on return.
   */
  public void logFor(Path directory, AuditEvent event) throws IOException {
    if (LOG.isInfoEnabled()) {
      log(event);
    } else {
      Path file = directory.resolve(FILE);
      DurableFiles.replace(file, (waiting(file) + line(event) + "\n").getBytes(UTF_8));
    }
  }

  /** Logs and deletes the lines that {@link #logFor} has left in a locked directory. */
  public static void logWaiting(Path directory) throws IOException {
    if (LOG.isInfoEnabled()) {
      Path file = directory.resolve(FILE);
      waiting(file).lines().forEach(line -> LOG.info("{}", line));
      Files.deleteIfExists(file);
    }
  }

  private static String waiting(Path file) throws IOException {
    return Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
  }

  String line(AuditEvent event) {
    StringJoiner line = new StringJoiner(" ");
    line.add(field("time", Instant.ofEpochMilli(ticker.epochMillis()).toString()));
    line.add(field("action", event.content().getAction()));
    line.add(field("node", node));
    if (!cluster.isEmpty()) {
      line.add(field("cluster", cluster));
    }
    event
        .content()
        .getDetailsList()
        .forEach(detail -> line.add(field(detail.getName(), detail.getValue())));
    String caller = event.origin().caller();
    line.add(field("caller", caller.isEmpty() ? "unknown" : caller));
    PeerIdentity peer = event.origin().peer();
    if (peer != null && !peer.address().isEmpty()) {
      line.add(field("from", peer.address()));
    }
    if (peer != null && peer.hosts() != null) {
      line.add(field("certificate", peer.hosts().toString()));
    }
    return line.toString();
  }

  private static String field(String name, String value) {
    return field(name, ByteString.copyFromUtf8(value));
  }

  private static String field(String name, ByteString whole) {
    ByteString value =
        whole.substring(
            0, Math.min(KeyText.publicBytes(whole.toByteArray()), AuditEvent.VALUE_BYTES));
    String text = value.isValidUtf8() ? escapedText(value.toStringUtf8()) : escapedBytes(value);
    if (value.size() < whole.size()) {
      return name + "=\"" + text + "...\"";
    }
    return name + "=" + (BARE.matcher(text).matches() ? text : '"' + text + '"');
  }

  private static String escapedText(String text) {
    return UNPRINTABLE
        .matcher(text)
        .replaceAll(
            found -> Matcher.quoteReplacement(ESCAPES.formatHex(found.group().getBytes(UTF_8))));
  }

  private static String escapedBytes(ByteString bytes) {
    StringBuilder text = new StringBuilder();
    for (byte each : bytes) {
      text.append(
          each < 0 ? ESCAPES.formatHex(new byte[] {each}) : escapedText(Character.toString(each)));
    }
    return text.toString();
  }
}
