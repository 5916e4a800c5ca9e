// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import java.math.BigDecimal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;

/** Every instance takes requests and runs jobs. */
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

  /** Send to your broker here. */
  @EventListener
  void send(Order.Event event) {
    LOG.info("published {}", event);
  }
}
