// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Job;
import io.kvorum.records.Table;
import io.kvorum.spring.JobHandler;
import java.time.Duration;
import java.util.List;
import org.springframework.stereotype.Service;

/** A recurring job. Each occurrence writes one report, however many instances run. */
@Service
class Inventory {

  record Check(int minimumStock) {}

  record Report(String id, List<String> toReorder) {}

  private final Table<String, Product> products;
  private final Table<String, Report> reports;

  Inventory(Table<String, Product> products, Table<String, Report> reports) {
    this.products = products;
    this.reports = reports;
  }

  @JobHandler(threads = 1)
  void check(Job<Check> job) {
    List<String> low =
        products.entries().stream()
            .filter(product -> product.getValue().stock() < job.payload().minimumStock())
            .map(KvEntry::getKey)
            .toList();
    job.complete(tx -> reports.in(tx).insert(new Report(job.id(), low), Duration.ofDays(30)));
  }
}
