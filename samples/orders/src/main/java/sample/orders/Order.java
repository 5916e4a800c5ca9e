// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

record Order(String id, String customer, List<Line> lines, Status status, Instant placedAt) {

  enum Status {
    PLACED,
    PAID,
    DECLINED,
    SHIPPED,
    CANCELLED
  }

  record Line(String sku, int count, BigDecimal price) {}

  /** Tells other services that an order has reached a status. */
  record Event(String order, Status status) {}

  Order with(Status next) {
    return new Order(id, customer, lines, next, placedAt);
  }

  Map<String, Integer> items() {
    return lines.stream().collect(Collectors.toMap(Line::sku, Line::count));
  }

  BigDecimal total() {
    return lines.stream()
        .map(line -> line.price().multiply(BigDecimal.valueOf(line.count())))
        .reduce(BigDecimal.ZERO, BigDecimal::add);
  }
}
