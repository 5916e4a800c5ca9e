// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.util.List;

/** The limits of this benchmark: the things that no run can show. */
final class Limits {

  static final List<String> SENTENCES =
      List.of(
          "Operations a second are those of one machine, whose cores all replicas and the driver share."
              + " Three hosts are limited by the busiest replica's processor time, and by their network"
              + " and disks.",
          "Added delays are constant: nothing about jitter, lost packets, bandwidth or a limit of IOPS.",
          "Nothing about disks of their own: all logs of a system are synced to the same disk.",
          "Nothing about data larger than memory, or about hours under load.",
          "The systems do not do the same work: Kvorum keeps versions and transactions, RheaKV and"
              + " etcd a store on disk. The settings above tell what is durable when.",
          "Device bytes are those of the rounds: what a system keeps in memory and writes later is"
              + " missing, and what is left of the system before it is counted.",
          "In a closed loop latency follows from throughput; --rates asks for latency at a rate.",
          "Medians of few rounds on a shared machine differ from run to run: compare within one.");

  private Limits() {}
}
