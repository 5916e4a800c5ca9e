// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AuditTest {

  private final Audit audit = new Audit("n1", "orders", Ticker.SYSTEM);

  @Test
  void noValueEndsItsFieldOrItsLine() {
    AuditEvent event =
        AuditEvent.of("import", new Origin("x\" from=1\naction=undo \u001b[2J\u202e", null))
            .with("prefix", new byte[] {'a', (byte) 0xFF, '\\', 0})
            .with("empty", "")
            .with("long", "k".repeat(5_000));

    assertThat(audit.line(event))
        .matches("time=\\S+Z action=import node=n1 cluster=orders .*")
        .endsWith(
            " prefix=\"a\\xff\\x5c\\x00\" empty=\"\" long=\""
                + "k".repeat(AuditEvent.VALUE_BYTES)
                + "...\" caller=\"x\\x22 from=1\\x0aaction=undo \\x1b[2J\\xe2\\x80\\xae\"");
  }

  @Test
  void theIdOfASessionIsLeftOut() {
    AuditEvent event =
        AuditEvent.of("delete", new Origin("", null)).with("key", "kvorum.session/head/secret");
    assertThat(audit.line(event)).contains(" key=\"kvorum.session/head/...\" ");
  }

  @Test
  void aClientCannotSetTheFieldsOfTheNode() {
    Origin origin = new Origin("", null);
    for (AuditEvent event :
        List.of(
            AuditEvent.of("a b", origin),
            AuditEvent.of("remove-member", origin),
            AuditEvent.of("undo", origin).with("certificate", "ops"),
            AuditEvent.of("undo", origin).with("x=1 from", "y"))) {
      assertThatThrownBy(() -> AuditEvent.reported(event.call().getAudit(), origin))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }
}
