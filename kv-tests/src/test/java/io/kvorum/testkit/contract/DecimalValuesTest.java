// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.ThrowawayGroup;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A decimal keeps its scale as the value of a map, and has none as a key. */
@KvorumTest
final class DecimalValuesTest {

  record Money(BigDecimal amount) {}

  record Invoice(String customer, Money total) {}

  private static final BigDecimal HUNDRED = new BigDecimal("100.00");

  private static KvMap<String, BigDecimal> totals(ReplicatedKv kv, String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.decimal());
  }

  @Test
  void eachWriteKeepsTheScaleEvenIfItIsTheFirst(ReplicatedKv kv) {
    List<Consumer<KvMap<String, BigDecimal>>> writes =
        List.of(
            map -> map.put("a", HUNDRED),
            map -> map.putAll(Map.of("a", HUNDRED)),
            map -> map.putIfAbsent("a", HUNDRED),
            map -> map.merge("a", HUNDRED, BigDecimal::add),
            map -> map.putAsync("a", HUNDRED).join(),
            map -> map.putIfAbsentAsync("a", HUNDRED).join(),
            map -> map.mergeAsync("a", HUNDRED, BigDecimal::add).join());
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      for (int i = 0; i < writes.size(); i++) {
        String address = group.cluster().address(group.node().id());
        try (KvorumClient fresh = KvorumClient.builder().seeds(address).start()) {
          writes.get(i).accept(totals(fresh.kv(), i + "/"));
        }
        assertThat(totals(group.kv(), i + "/").get("a")).as("write %d", i).isEqualTo(HUNDRED);
      }
    }
    for (String text : List.of("0.00", "0", "-1.50", "1E+2", "100", "1E-2000000000")) {
      totals(kv, "t/").put("a", new BigDecimal(text));
      assertThat(totals(kv, "t/").get("a")).isEqualTo(new BigDecimal(text));
    }
  }

  @Test
  void recordsAndAdaptersKeepItAndKeysDoNot(ReplicatedKv kv) {
    Invoice invoice = new Invoice("ann", new Money(HUNDRED));
    Codec<Money> money = Codec.decimal().as(Money::new, Money::amount);
    var invoices = kv.map("invoices/", money, Codec.ofRecord(Invoice.class));
    var byInvoice = kv.map("sums/", Codec.ofRecord(Invoice.class), money);
    invoices.put(invoice.total(), invoice);
    byInvoice.put(invoice, invoice.total());

    Money plain = new Money(new BigDecimal("100"));
    assertThat(invoices.get(plain)).isEqualTo(invoice);
    assertThat(byInvoice.get(new Invoice("ann", plain))).isEqualTo(invoice.total());
  }

  @Test
  void aConditionIgnoresTheScaleAndAnEditChangesIt(ReplicatedKv kv) {
    KvMap<String, BigDecimal> totals = totals(kv, "t/");
    kv.put(bytes("t/a"), Codec.decimal().encode(HUNDRED)); // as an earlier release has
    assertThat(totals.replace("a", HUNDRED, new BigDecimal("1.50"))).isTrue();
    assertThat(totals.replace("a", new BigDecimal("1.51"), HUNDRED)).isFalse();
    totals.compute("a", (key, old) -> new BigDecimal("1.500"));
    assertThat(totals.get("a")).isEqualTo(new BigDecimal("1.500"));
    assertThat(totals.asMap().values().removeAll(List.of(new BigDecimal("1.5")))).isTrue();
  }

  @Test
  void theBytesOfTheLastReleaseAreWrittenUntilTheLevelRises(@TempDir Path dir) {
    try (KvNode node = KvNode.builder().dataDir(dir).holdFeatureLevel(5).start()) {
      KvMap<String, BigDecimal> totals = totals(node.kv(), "t/");
      totals.put("a", HUNDRED);
      assertThat(HexFormat.of().formatHex(node.kv().get(bytes("t/a")))).isEqualTo("8180000003312e");

      node.cluster().raiseFeatureLevel(6, Duration.ofMinutes(1));
      await()
          .untilAsserted(() -> {
            totals.put("a", HUNDRED);
            assertThat(totals.get("a")).isEqualTo(HUNDRED);
          });
      assertThat(HexFormat.of().formatHex(node.kv().get(bytes("t/a")))).isEqualTo("82000000022710");
    }
  }
}
