// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.testkit.ThrowawayGroup;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.jdbc.JdbcIndexedSessionRepository;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** A store for the contract tests. Each adapter that it makes stands for another instance. */
interface BackEnd extends AutoCloseable {

  /** How long a lock of the registry outlives its thread. */
  Duration LIFE = Duration.ofSeconds(30);

  /**
   * A repository with settings.
   *
   * @param settings by the names of the setters, which both repositories share
   */
  FindByIndexNameSessionRepository<Session> sessions(Map<String, Object> settings);

  RenewableLockRegistry<?> registry();

  ExtensibleLockProvider provider();

  @Override
  void close();

  /** Chooses the result of a difference that the guide names. */
  default <T> T differs(T kvorum, T jdbc) {
    return this instanceof Kvorum ? kvorum : jdbc;
  }

  @SuppressWarnings("unchecked")
  private static FindByIndexNameSessionRepository<Session> set(
      Object repository, Map<String, Object> settings) {
    settings.forEach((name, value) -> {
      Method setter =
          Stream.of(repository.getClass().getMethods())
              .filter(method -> method.getName().equals("set" + name))
              .filter(method -> method.getParameterTypes()[0].isInstance(value))
              .findFirst()
              .orElseThrow();
      ReflectionUtils.invokeMethod(setter, repository, value);
    });
    return (FindByIndexNameSessionRepository<Session>) repository;
  }

  final class Kvorum implements BackEnd {
    private final ThrowawayGroup group = ThrowawayGroup.start(1, builder -> {});
    private final List<Runnable> closes = new ArrayList<>();

    @Override
    public FindByIndexNameSessionRepository<Session> sessions(Map<String, Object> settings) {
      KvorumSessionRepository sessions = new KvorumSessionRepository(group.kv());
      closes.add(sessions::close);
      return set(sessions, settings);
    }

    @Override
    @SuppressWarnings("unchecked")
    public RenewableLockRegistry<?> registry() {
      KvorumLockRegistry registry = new KvorumLockRegistry(group.kv(), LIFE);
      closes.add(registry::close);
      return registry;
    }

    @Override
    public ExtensibleLockProvider provider() {
      KvorumLockProvider provider = new KvorumLockProvider(group.kv());
      closes.add(provider::close);
      return provider;
    }

    @Override
    public void close() {
      closes.forEach(Runnable::run);
      group.close();
    }
  }

  final class Jdbc implements BackEnd {
    private final EmbeddedDatabase database =
        new EmbeddedDatabaseBuilder()
            .setType(EmbeddedDatabaseType.H2)
            .generateUniqueName(true)
            .addScripts(
                "org/springframework/session/jdbc/schema-h2.sql",
                "org/springframework/integration/jdbc/schema-h2.sql")
            .build();
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final DataSourceTransactionManager transactions =
        new DataSourceTransactionManager(database);

    Jdbc() {
      jdbc.execute(
          "CREATE TABLE shedlock(name VARCHAR(99) PRIMARY KEY, lock_until TIMESTAMP,"
              + " locked_at TIMESTAMP, locked_by VARCHAR(255))");
    }

    @Override
    public FindByIndexNameSessionRepository<Session> sessions(Map<String, Object> settings) {
      return set(
          new JdbcIndexedSessionRepository(jdbc, new TransactionTemplate(transactions)), settings);
    }

    @Override
    public RenewableLockRegistry<?> registry() {
      DefaultLockRepository table = new DefaultLockRepository(database);
      table.setTransactionManager(transactions);
      table.afterPropertiesSet();
      table.afterSingletonsInstantiated();
      JdbcLockRegistry registry = new JdbcLockRegistry(table);
      registry.setIdleBetweenTries(Duration.ofMillis(10));
      return registry;
    }

    @Override
    public ExtensibleLockProvider provider() {
      return new JdbcTemplateLockProvider(
          JdbcTemplateLockProvider.Configuration.builder()
              .withJdbcTemplate(jdbc)
              .withLockedByValue(UUID.randomUUID().toString())
              .build());
    }

    @Override
    public void close() {
      database.shutdown();
    }
  }
}
