// SPDX-License-Identifier: Apache-2.0
package org.springframework.samples.lazy;

import io.kvorum.spring.JobHandler;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Services with lazy beans that are declared as interfaces. Their package has one handler. */
public final class LazyBeans {

  private LazyBeans() {}

  public interface Mailer {}

  public interface Printer {}

  abstract static class Sender {
    @JobHandler(queue = "${queue}")
    void send(Object payload) {}
  }

  static final class Smtp extends Sender implements Mailer {}

  static final class Laser implements Printer {}

  /** Nothing shows the handler of its mailer. */
  @AutoConfigurationPackage
  public static class Hiding {
    @Bean
    @Lazy
    Mailer mailer() {
      return new Smtp();
    }
  }

  /** Its lazy bean cannot have the handler. */
  @AutoConfigurationPackage
  public static class Printing {
    @Bean
    @Lazy
    Printer printer() {
      return new Laser();
    }
  }

  /** The handler runs, and the lazy bean is another mailer. */
  @AutoConfigurationPackage
  public static class TwoMailers {
    @Bean
    Mailer smtp() {
      return new Smtp();
    }

    @Bean
    @Lazy
    Mailer spare() {
      return new Mailer() {};
    }
  }
}
