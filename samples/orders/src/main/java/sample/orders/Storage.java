// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.time.Duration;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The tables and queues. They open in the background, so the service starts during an outage. */
@Configuration(proxyBeanMethods = false)
class Storage {

  @Bean
  Table<String, Customer> customers(ReplicatedKv kv) {
    return Table.builder("customers", Customer.class, "id", String.class)
        .uniqueIndex("email", "email")
        .openInBackground(kv);
  }

  @Bean
  Table<String, Product> products(ReplicatedKv kv) {
    return Table.builder("products", Product.class, "sku", String.class).openInBackground(kv);
  }

  @Bean
  Table<String, Order> orders(ReplicatedKv kv) {
    return Table.builder("orders", Order.class, "id", String.class)
        .index("by-customer", "customer", "placedAt")
        .openInBackground(kv);
  }

  @Bean
  Table<UUID, Payment> ledger(ReplicatedKv kv) {
    return Table.builder("ledger", Payment.class, "id", UUID.class).openInBackground(kv);
  }

  @Bean
  Table<String, Inventory.Report> reports(ReplicatedKv kv) {
    return Table.builder("reports", Inventory.Report.class, "id", String.class)
        .openInBackground(kv);
  }

  @Bean
  WorkQueue<Shop.Charge> charges(ReplicatedKv kv) {
    return WorkQueue.builder("charges", Shop.Charge.class).openInBackground(kv);
  }

  @Bean
  WorkQueue<Shop.Deadline> deadlines(ReplicatedKv kv) {
    return WorkQueue.builder("deadlines", Shop.Deadline.class).openInBackground(kv);
  }

  @Bean
  WorkQueue<Order.Event> outbox(ReplicatedKv kv) {
    return WorkQueue.builder("outbox", Order.Event.class)
        .orderedBy(Order.Event::order)
        .openInBackground(kv);
  }

  @Bean
  WorkQueue<Inventory.Check> checks(
      ReplicatedKv kv, @Value("${shop.check-every}") Duration interval) {
    return WorkQueue.builder("checks", Inventory.Check.class)
        .recurring("low-stock", Schedule.every(interval), new Inventory.Check(5))
        .openInBackground(kv);
  }
}
