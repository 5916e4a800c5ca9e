// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.session.FlushMode;
import org.springframework.session.IndexResolver;
import org.springframework.session.MapSession;
import org.springframework.session.SaveMode;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;
import org.springframework.util.ClassUtils;

/** Keeps the HTTP sessions of a servlet application in the store, through Spring Session. */
@AutoConfiguration(
    after = KvorumAutoConfiguration.class,
    beforeName = {
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration",
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
      "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration",
      "org.springframework.boot.session.jdbc.autoconfigure.JdbcSessionAutoConfiguration"
    })
@ConditionalOnClass(SessionRepository.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@Conditional(KvorumSessionAutoConfiguration.IsChosen.class)
@ConditionalOnBean(KvorumBinding.class)
@ConditionalOnSingleCandidate(ReplicatedKv.class)
@ConditionalOnMissingBean(SessionRepository.class)
@Import(SpringHttpSessionConfiguration.class)
final class KvorumSessionAutoConfiguration {

  static final String ENABLED = "session.enabled";
  static final String SAVE_MODE = "session.save-mode";
  static final String FLUSH_MODE = "session.flush-mode";

  @Bean(BeanNames.PREFIX + "kvorumSessionEvents")
  SessionEventRelay kvorumSessionEvents(ApplicationEventPublisher context) {
    return new SessionEventRelay(context);
  }

  /** Takes the properties so that they are bound before the binding's values are read. */
  @Bean
  KvorumSessionRepository sessionRepository(
      ReplicatedKv kv,
      KvorumBinding binding,
      KvorumProperties bound,
      Environment environment,
      SessionEventRelay events,
      ObjectProvider<SessionIdGenerator> ids,
      ObjectProvider<IndexResolver<Session>> users,
      @Qualifier("springSessionConversionService") ObjectProvider<ConversionService> conversion,
      ObjectProvider<SessionRepositoryCustomizer<KvorumSessionRepository>> customizers) {
    PropertyValues values = binding.values();
    SaveMode save =
        values.of(SAVE_MODE, SaveMode.class, "on-set-attribute, on-get-attribute and always");
    FlushMode flush = values.of(FLUSH_MODE, FlushMode.class, "on-save and immediate");
    KvorumSessionRepository sessions = new KvorumSessionRepository(kv);
    try {
      sessions.setDefaultMaxInactiveInterval(timeout(environment));
      Optional.ofNullable(save).ifPresent(sessions::setSaveMode);
      Optional.ofNullable(flush).ifPresent(sessions::setFlushMode);
      sessions.setApplicationEventPublisher(events::publish);
      ids.ifAvailable(sessions::setSessionIdGenerator);
      users.ifUnique(sessions::setIndexResolver);
      conversion.ifAvailable(sessions::setConversionService);
      customizers.orderedStream().forEach(customizer -> customizer.customize(sessions));
      return sessions;
    } catch (RuntimeException e) {
      sessions.close();
      throw e;
    }
  }

  /* Read by name: Spring Boot 3 and 4 have these properties in different classes. */
  private static Duration timeout(Environment environment) {
    return Stream.of("spring.session.timeout", "server.servlet.session.timeout")
        .map(environment::getProperty)
        .filter(text -> text != null && !text.isBlank())
        .findFirst()
        .map(text -> DurationStyle.detectAndParse(text.strip(), ChronoUnit.SECONDS))
        .orElse(MapSession.DEFAULT_MAX_INACTIVE_INTERVAL);
  }

  /**
   * The property decides. If it is not set, a service with another session store keeps that store.
   */
  static final class IsChosen implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      boolean hasAnother =
          Stream.of(
                  "org.springframework.session.data.redis.RedisSessionRepository",
                  "org.springframework.session.jdbc.JdbcIndexedSessionRepository",
                  "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository",
                  "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
                  "com.hazelcast.spring.session.HazelcastIndexedSessionRepository",
                  "org.mongodb.spring.session.MongoIndexedSessionRepository")
              .anyMatch(store -> ClassUtils.isPresent(store, context.getClassLoader()));
      Boolean isEnabled = context.getEnvironment().getProperty("kvorum." + ENABLED, Boolean.class);
      return Objects.requireNonNullElse(isEnabled, !hasAnother);
    }
  }
}
