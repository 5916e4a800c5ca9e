// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsProperties;
import io.kvorum.raft.internal.tools.NodeSetup;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.unit.DataSize;

/**
 * The properties {@code kvorum.*}. The usual service sets {@code kvorum.data-dir}, the same {@code
 * kvorum.seeds} on all instances, {@code kvorum.replicas=3} and the TLS files, and injects {@link
 * io.kvorum.api.ReplicatedKv}. With {@code kvorum.data-dir} alone, the service runs a single node
 * for a first try, whose directory can grow into a cluster later.
 *
 * <p>This record holds a part of the properties; the configuration metadata lists all. A property
 * that is not set has the default of {@link KvNode.Builder}. A {@link KvNodeCustomizer} applies the
 * settings that need code, such as a listener.
 *
 * @param dataDir Directory for all data of the replica. Required.
 * @param id Name of this replica within its group. With seeds, the host name by default; a
 *     directory that has run alone keeps its own id.
 * @param address Address under which the other replicas reach this one, host:port. With seeds, the
 *     host name and the port of the seeds by default.
 * @param group All replicas, named by hand: n1=host:port,n2=host:port,n3=host:port. The usual way
 *     is kvorum.seeds with kvorum.replicas=3 instead.
 * @param cluster Name of the cluster. Replicas of different clusters do not talk to each other.
 * @param tls Certificates of the replicas. With them, replicas encrypt their traffic and
 *     authenticate each other.
 * @param insecureTransport Whether to talk to other hosts without TLS. Only for a trusted network.
 * @param requestTimeout Timeout of calls without one of their own; 10 s by default.
 * @param retention How long a replaced value can still be read; 10 min by default.
 * @param eraseWithin How long deleted data may stay in the files of the members; 30 d by default.
 * @param memoryBudget Memory that the replica may use outside of your own objects; an eighth of the
 *     machine's by default, 320 MB to 1 GB.
 * @param maxValueSize Longest value that put accepts; 16 MB by default. Longer ones are written as
 *     streams.
 * @param diskReserve Free space below which writes are refused; 712 MB by default.
 * @param syncMode Whether the store fsyncs its writes in addition to the Raft log.
 */
@ConfigurationProperties("kvorum")
public record KvorumProperties(
    @Nullable Path dataDir,
    @Nullable String id,
    @Nullable String address,
    @Nullable String group,
    @Nullable String cluster,
    @Nullable Certificates tls,
    boolean insecureTransport,
    @Nullable Duration requestTimeout,
    @Nullable Duration retention,
    @Nullable Duration eraseWithin,
    @Nullable DataSize memoryBudget,
    @Nullable DataSize maxValueSize,
    @Nullable DataSize diskReserve,
    @Nullable SyncMode syncMode) {

  private static final String PREFIX = "kvorum.tls.";
  private static final Certificates NO_TLS = new Certificates(null, null, null, false);

  /**
   * Three PEM files. They are read again when they change.
   *
   * @param cert Certificate of this replica, followed by any intermediate certificates.
   * @param key Key of the certificate, without a password.
   * @param ca Certificates of the authorities that are trusted.
   * @param optional Whether replicas without TLS are accepted, too, while the group changes from
   *     plain text.
   */
  public record Certificates(
      @Nullable String cert, @Nullable String key, @Nullable String ca, boolean optional) {}

  static KvorumProperties read(PropertyValues values) {
    var _ = values.flag("client"); // refuses what is neither true nor false
    Certificates tls =
        new Certificates(
            values.path("tls.cert"),
            values.path("tls.key"),
            values.path("tls.ca"),
            values.flag("tls.optional"));
    return new KvorumProperties(
        directory(values.path("data-dir")),
        values.text("id"),
        values.text("address"),
        values.list("group"),
        values.text("cluster"),
        tls.equals(NO_TLS) ? null : tls,
        values.flag("insecure-transport"),
        values.duration("request-timeout"),
        values.duration("retention"),
        values.duration("erase-within"),
        values.size("memory-budget", Long.MAX_VALUE),
        values.size("max-value-size", NodeSetup.MAX_VALUE_BYTES),
        values.size("disk-reserve", Long.MAX_VALUE),
        values.of("sync-mode", SyncMode.class, "sync, nosync and nowal"));
  }

  /*
   * Version 0.2 preferred a folder of the class path, and kept the spaces at the end of a line of a
   * properties file. Its replica must not be left behind in such a folder.
   */
  private static @Nullable Path directory(@Nullable String typed) {
    if (typed == null) {
      return null;
    }
    String path = typed.stripTrailing();
    if (!path.equals(typed) && new File(typed, "IDENTITY").exists()) {
      return Path.of(typed);
    }
    ClassPathResource earlier = new ClassPathResource(path + "/IDENTITY");
    if (earlier.exists() && !Files.exists(Path.of(path, "IDENTITY"))) {
      throw new InvalidArgumentException(
          "kvorum.data-dir resolves to "
              + Path.of(path).toAbsolutePath()
              + ", but the replica's existing data is in the class path folder "
              + path
              + "; move the data, or set kvorum.data-dir to the absolute path of the data");
    }
    return Path.of(path);
  }

  /**
   * Describes a replica as these properties do. Unknown names are refused.
   *
   * @param values for the seeds, the settings that go with them, and the access rules
   */
  void describe(KvNode.Builder builder, PropertyValues values) {
    values.names().refuseUnknown();
    builder.storeOptions(storeOptions()).fsmSyncMode(syncMode);
    set(dataDir, builder::dataDir);
    String seeds = values.list("seeds");
    if (id != null && address != null) {
      builder.peer(id, address);
    } else if (address != null && seeds != null) {
      builder.address(address);
    } else if (address != null) {
      throw new InvalidArgumentException(
          "kvorum.address is set, but kvorum.id is missing. Set kvorum.id. Alternatively,"
              + " set kvorum.replicas=3 and the same kvorum.seeds on all instances");
    } else {
      set(id, builder::peer);
    }
    set(group, builder::group);
    set(seeds, builder::seeds);
    set(values.of("replicas", Integer.class, "1 to 7"), builder::replicas);
    set(values.of("founding", Boolean.class, "true and false"), builder::founding);
    set(values.text("bind"), builder::bind);
    set(values.duration("start-timeout"), builder::startTimeout);
    set(values.of("hold-feature-level", Integer.class, "1 to 6"), builder::holdFeatureLevel);
    set(values.of("local-reads", Boolean.class, "true and false"), builder::localReads);
    set(cluster, builder::cluster);
    set(requestTimeout, builder::requestTimeout);
    set(retention, builder::retention);
    set(eraseWithin, builder::eraseWithin);
    set(diskReserve, size -> builder.diskReserve(size.toBytes()));
    Tuning.apply(values, builder);
    TlsProperties.read(PREFIX, name -> ofTls(name.substring(PREFIX.length()), values))
        .ifPresent(builder::tls);
    if (insecureTransport) {
      builder.insecureTransport();
    }
  }

  /** Describes a client. The properties of a replica are left aside, so one file can serve both. */
  KvorumClient.Builder client(PropertyValues values) {
    values.names().refuseUnknown();
    KvorumClient.Builder builder = KvorumClient.builder();
    set(values.list("seeds"), builder::seeds);
    set(cluster, builder::cluster);
    set(requestTimeout, builder::requestTimeout);
    set(maxValueSize, size -> builder.maxValueBytes(Math.toIntExact(size.toBytes())));
    Tuning.apply(values, builder);
    TlsProperties.read(PREFIX, name -> ofTls(name.substring(PREFIX.length()), values))
        .ifPresent(builder::tls);
    return builder;
  }

  private @Nullable String ofTls(String name, PropertyValues values) {
    Certificates files = Objects.requireNonNullElse(tls, NO_TLS);
    return switch (name) {
      case "cert" -> files.cert();
      case "key" -> files.key();
      case "ca" -> files.ca();
      case "optional" -> Boolean.toString(files.optional());
      default -> {
        String hosts = values.list("tls." + name);
        yield hosts != null && hosts.isBlank() ? "none" : hosts; // an empty rule is still a rule
      }
    };
  }

  private StoreOptions storeOptions() {
    StoreOptions options = StoreOptions.defaults();
    if (memoryBudget != null) {
      options = options.withMemoryBudget(memoryBudget.toBytes());
    }
    if (maxValueSize != null) {
      options = options.withMaxValueBytes(Math.toIntExact(maxValueSize.toBytes()));
    }
    return options;
  }

  static <T> void set(@Nullable T value, Consumer<T> setting) {
    if (value != null) {
      setting.accept(value);
    }
  }
}
