// SPDX-License-Identifier: Apache-2.0
package sample;

import java.time.Instant;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A job that every replica schedules. ShedLock lets one of them run it at a time. */
@RestController
class Report {

  private static final Logger LOG = LoggerFactory.getLogger(Report.class);
  private static final int KEPT = 1_000;

  private final Deque<String> runs = new ConcurrentLinkedDeque<>();

  @Scheduled(fixedDelayString = "${notes.report-every}")
  @SchedulerLock(name = "report")
  public void make() throws InterruptedException {
    Instant start = Instant.now();
    LOG.debug("report begins at {}", start);
    Thread.sleep(100); // stands for the work
    Instant end = Instant.now();
    LOG.debug("report ends at {}", end);
    runs.add(start + " " + end);
    if (runs.size() > KEPT) {
      runs.remove();
    }
  }

  /** The last runs on this replica, a line for each: start and end. */
  @GetMapping("/reports")
  public String runs() {
    return String.join("\n", runs);
  }
}
