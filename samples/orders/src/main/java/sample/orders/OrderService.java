// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.metrics.QueueMetrics;
import io.kvorum.records.Workers;
import java.math.BigDecimal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Every instance takes requests and runs jobs. Spring closes the workers before the node. */
@SpringBootApplication
public class OrderService {

  private static final Logger LOG = LoggerFactory.getLogger(OrderService.class);

  public static void main(String[] arguments) {
    SpringApplication.run(OrderService.class, arguments);
  }

  /** Call your provider here. This one declines large amounts. */
  @Bean
  Shop.PaymentProvider paymentProvider() {
    return (idempotencyKey, amount) -> amount.compareTo(BigDecimal.valueOf(1000)) <= 0;
  }

  @Bean
  Workers collectors(Shop shop, Shop.PaymentProvider provider) {
    return shop.charges.work(8, job -> shop.collect(job, provider));
  }

  /** Send to your broker here. The events of one order arrive in order, at least once. */
  @Bean
  Workers publishers(Shop shop) {
    return shop.outbox.work(4, job -> LOG.info("published {}", job.payload()));
  }

  @Bean
  QueueMetrics queueMetrics(Shop shop) {
    return new QueueMetrics(shop.charges, shop.outbox);
  }
}
