// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import org.jspecify.annotations.Nullable;

/**
 * The resources that a replica has used since its process was started.
 *
 * @param processorMicros of its process and of its child processes, without its JVM's compilers
 * @param compilerMicros of its JVM's compilers; 0 where the system does not report it
 * @param allocatedBytes on the heap of its JVM
 * @param sentBytes through TCP, to any peer; null where the system does not report it
 * @param javaThreads that are alive now
 * @param allThreads of its process now, also those of the JVM and of RocksDB; 0 where the system
 *     does not report it
 * @param runs see {@link io.kvorum.bench.driver.Target#runs}
 */
public record Usage(
    long processorMicros,
    long compilerMicros,
    long allocatedBytes,
    @Nullable Long sentBytes,
    int javaThreads,
    int allThreads,
    long runs) {}
