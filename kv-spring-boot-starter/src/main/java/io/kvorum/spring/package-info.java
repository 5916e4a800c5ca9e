// SPDX-License-Identifier: Apache-2.0
/**
 * A Kvorum node in a Spring Boot service: the beans {@link io.kvorum.raft.KvNode} and {@link
 * io.kvorum.api.ReplicatedKv}, made from the properties {@code kvorum.*}. The adapters {@link
 * io.kvorum.spring.KvorumSessionRepository}, {@link io.kvorum.spring.KvorumLockProvider} and {@link
 * io.kvorum.spring.KvorumLockRegistry} also work without Spring Boot.
 */
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
