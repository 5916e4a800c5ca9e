// SPDX-License-Identifier: Apache-2.0
/**
 * A Kvorum node in a Spring Boot service: the beans {@link io.kvorum.raft.KvNode} and {@link
 * io.kvorum.api.ReplicatedKv}, made from the properties {@code kvorum.*}. The adapters {@link
 * io.kvorum.spring.KvorumSessionRepository}, {@link io.kvorum.spring.KvorumLockProvider} and {@link
 * io.kvorum.spring.KvorumLockRegistry} also work without Spring Boot.
 *
 * <h2>Your own beans</h2>
 *
 * <p>The starter uses these bean names, and leaves out a bean if the service declares its own:
 *
 * <ul>
 *   <li>{@code kvNode}, {@code kvorumClient} and {@code replicatedKv}, for a bean of that type;
 *   <li>{@code sessionRepository}, {@code kvorumLockProvider} and {@code kvorumLockRegistry}, for a
 *       {@code SessionRepository}, {@code LockProvider} or {@code LockRegistry};
 *   <li>{@code kvorumLive} and {@code kvorumReady}, for a bean of that name.
 * </ul>
 *
 * <p>All its other beans have qualified names. A {@code KvorumMetrics} or {@code RecordsMetrics}
 * bean takes the place of the starter's. The starter's metrics cover the node and its first group;
 * for another group, call {@code new KvorumMetrics(group).bindTo(registry)}.
 *
 * <h2>Starting and closing</h2>
 *
 * <p>SIGTERM ends a start that is waiting for the cluster. The starter's node closes after the web
 * server has finished its requests, and after all other beans. The service's own {@code KvNode}
 * bean closes in Spring's normal order.
 *
 * <p>A {@code Workers} bean starts before the application is ready, and logs a warning. It stops
 * with the workers of the {@link io.kvorum.spring.JobHandler} methods. To close it yourself,
 * declare it with {@code destroyMethod = ""}.
 *
 * <p>A lazy bean stays lazy unless the starter works with it: the service's node, client or {@code
 * ReplicatedKv}, a registry of meters or observations, a bean whose declared type has a handler,
 * and that handler's queue. A service with a handler also creates the queues that only {@code
 * spring.main.lazy-initialization} makes lazy, so their recurring jobs are stored. In a service
 * without a handler, give such a queue {@code @Lazy(false)}.
 *
 * <p>In a training run with {@code -Dspring.context.exit=onRefresh}, {@code ReplicatedKv} can
 * create maps and counters, but rejects reads and writes. An injected {@code KvNode} is closed, and
 * uses a temporary directory.
 *
 * <h2>Observations</h2>
 *
 * <p>The observation of a {@code transactAsync} ends before its future completes, unless that
 * future is cancelled. It ends on a callback thread, or on the caller's thread if the transaction
 * is already over.
 */
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
