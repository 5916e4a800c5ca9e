// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;

/** A user's test mocks queue beans and spies on them, and sees only its own calls. */
@Tag("slow")
@Timeout(120)
class MockedQueueTest {

  record Mail(String to) {}

  record Report(int number) {}

  @Configuration(proxyBeanMethods = false)
  @ImportAutoConfiguration({KvorumAutoConfiguration.class, KvorumRecordsAutoConfiguration.class})
  static class Service {
    final BlockingQueue<Mail> sent = new LinkedBlockingQueue<>();
    final List<String> observed = new CopyOnWriteArrayList<>();

    @Bean
    Table<String, Mail> customers(ReplicatedKv kv) {
      return Table.builder("customers", Mail.class, "to", String.class).open(kv);
    }

    @Bean
    WorkQueue<Mail> mails(ReplicatedKv kv) {
      return WorkQueue.builder("mails", Mail.class).open(kv);
    }

    @Bean
    WorkQueue<Report> reports(ReplicatedKv kv) {
      return WorkQueue.builder("reports", Report.class).open(kv);
    }

    @Bean
    ObservationRegistry observations() {
      return OwnBeansTest.recording(observed);
    }

    @JobHandler
    void send(Mail mail) {
      sent.add(mail);
    }

    @JobHandler
    void print(Report report) {}
  }

  @SpringBootTest(
      classes = Service.class,
      properties = {"spring.main.web-application-type=none", "kvorum.request-timeout=1m"})
  @AutoConfigureTestKvorum
  static class Shop {
    @MockitoSpyBean Table<String, Mail> customers;
    @MockitoSpyBean WorkQueue<Mail> mails;
    @MockitoBean WorkQueue<Report> reports;
    @Autowired Service service;
  }

  /* Spring's extension needs JUnit 6. */
  @Test
  void aSpiedQueueRunsItsJobsAndAMockedOneHasNoWorkers() throws Exception {
    Shop shop = new Shop();
    TestContextManager test = new TestContextManager(Shop.class);
    test.prepareTestInstance(shop);
    try {
      verifyNoInteractions(shop.customers, shop.mails, shop.reports);

      shop.mails.enqueue(new Mail("ann"));
      shop.reports.enqueue(new Report(1));

      assertThat(shop.service.sent.take()).isEqualTo(new Mail("ann"));
      assertThat(shop.service.observed).containsOnlyOnce("kvorum.enqueue");
      verify(shop.mails).enqueue(new Mail("ann"));
      verify(shop.reports).enqueue(new Report(1));
    } finally {
      test.getTestContext().markApplicationContextDirty(null);
    }
  }
}
