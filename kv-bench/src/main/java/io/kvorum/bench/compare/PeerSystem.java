// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.kvorum.KvorumGroups;
import io.kvorum.bench.peer.kvorum.KvorumLocal;
import io.kvorum.bench.peer.kvorum.KvorumPlain;
import io.kvorum.bench.peer.kvorum.KvorumSharded;
import io.kvorum.bench.peer.kvorum.KvorumWithClient;
import io.kvorum.bench.peer.postgres.Postgres;
import io.kvorum.bench.tpcc.Scale;
import org.jspecify.annotations.Nullable;

/** The systems, in the order of the table. */
enum PeerSystem {
  KVORUM("kvorum", null, KvorumPlain.Sync.class.getName(), null),
  KVORUM_NOSYNC("kvorum-nosync", null, KvorumPlain.Nosync.class.getName(), null),
  KVORUM_NOWAL("kvorum-nowal", null, KvorumPlain.Nowal.class.getName(), null),
  KVORUM_GROUPS("kvorum-groups", null, KvorumGroups.class.getName(), null),
  RHEAKV("rheakv", "rheakv", "io.kvorum.bench.peer.rheakv.RheaKv", null),
  ETCD("etcd", "etcd", "io.kvorum.bench.peer.etcd.Etcd", "etcd"),
  KVORUM_CLIENT("kvorum-client", null, KvorumWithClient.class.getName(), null),
  POSTGRES("postgres", null, Postgres.class.getName(), "setpriv"),
  KVORUM_EARLIER("kvorum-earlier", null, KvorumPlain.Nowal.class.getName(), null),
  EARLIER_SYNC("earlier-sync", null, KvorumPlain.Sync.class.getName(), null),
  EARLIER_LOCAL("earlier-local", null, KvorumLocal.Sync.class.getName(), null),
  KVORUM_SHARDED("kvorum-sharded", null, KvorumSharded.class.getName(), null),
  KVORUM_FULL("kvorum-full", null, KvorumPlain.Sync.class.getName(), null),
  KVORUM_LOCAL("kvorum-local", null, KvorumLocal.class.getName(), null),
  LOCAL_SYNC("local-sync", null, KvorumLocal.Sync.class.getName(), null);

  static final int REPLICAS = 3;

  private final String text;
  private final @Nullable String module;
  private final String factory;
  private final @Nullable String program;

  PeerSystem(String text, @Nullable String module, String factory, @Nullable String program) {
    this.text = text;
    this.module = module;
    this.factory = factory;
    this.program = program;
  }

  /**
   * The folder under {@code kv-bench/peers} that holds the system; null when the system is on our
   * class path.
   */
  @Nullable String module() {
    return module;
  }

  /** The class that starts the system. */
  String factory() {
    return factory;
  }

  /** The class that starts the system's client. */
  String clientFactory() {
    return this == POSTGRES ? factory : KvorumWithClient.class.getName();
  }

  /** The program that must be on the PATH; null when the system needs none. */
  @Nullable String program() {
    return program;
  }

  /** Whether the system is measured when none is named. */
  boolean isDefault() {
    return compareTo(KVORUM_CLIENT) < 0;
  }

  /** Whether all calls come from one more process, which is no replica. */
  boolean hasClient() {
    return this == KVORUM_CLIENT;
  }

  /** Whether the system takes part in a workload that has terminals. */
  boolean runs(Workload workload) {
    return switch (this) {
      case KVORUM, KVORUM_NOSYNC, KVORUM_NOWAL, KVORUM_FULL, POSTGRES -> true;
      case KVORUM_LOCAL, LOCAL_SYNC -> true;
      case KVORUM_SHARDED -> workload.isTpcc();
      case KVORUM_CLIENT -> !workload.isTpcc() && !workload.isWhole();
      default -> isEarlier();
    };
  }

  /** The size of the system's tables, in a run with this scale. */
  Scale scale(Scale ofRun) {
    return this == KVORUM_FULL ? new Scale(ofRun.warehouses(), 100) : ofRun;
  }

  /** Whether the system runs on the jars of an earlier release. */
  boolean isEarlier() {
    return this == KVORUM_EARLIER || this == EARLIER_SYNC || this == EARLIER_LOCAL;
  }

  /** The system of an earlier release with the settings of this one, or else with the nearest. */
  PeerSystem earlier() {
    return switch (this) {
      case LOCAL_SYNC -> EARLIER_LOCAL;
      case KVORUM, KVORUM_FULL, KVORUM_SHARDED, POSTGRES -> EARLIER_SYNC;
      default -> KVORUM_EARLIER;
    };
  }

  /** Its name in the documents. */
  String title() {
    return switch (this) {
      case POSTGRES -> "PostgreSQL";
      case RHEAKV -> "RheaKV";
      default -> text;
    };
  }

  /** Its name on the command line and in tables. */
  @Override
  public String toString() {
    return text;
  }
}
