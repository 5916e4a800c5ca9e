// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Timeout;

/** The same suites on the adapters, and on the JDBC back ends that they replace. */
@Timeout(120)
class ContractTest {

  private static final BackEnd KVORUM = new BackEnd.Kvorum();
  private static final BackEnd JDBC = new BackEnd.Jdbc();

  @AfterAll
  static void close() {
    KVORUM.close();
    JDBC.close();
  }

  @Nested
  class SessionsOnKvorum extends SessionContract {
    SessionsOnKvorum() {
      super(KVORUM);
    }
  }

  @Nested
  class SessionsOnJdbc extends SessionContract {
    SessionsOnJdbc() {
      super(JDBC);
    }
  }

  @Nested
  class RegistryOnKvorum extends RegistryContract {
    RegistryOnKvorum() {
      super(KVORUM);
    }
  }

  @Nested
  class RegistryOnJdbc extends RegistryContract {
    RegistryOnJdbc() {
      super(JDBC);
    }
  }

  @Nested
  class ProviderOnKvorum extends ProviderContract {
    ProviderOnKvorum() {
      super(KVORUM);
    }
  }

  @Nested
  class ProviderOnJdbc extends ProviderContract {
    ProviderOnJdbc() {
      super(JDBC);
    }
  }
}
