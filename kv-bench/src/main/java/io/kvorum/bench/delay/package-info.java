// SPDX-License-Identifier: Apache-2.0
/**
 * A slower network and a slower disk, the same for every program. The work is done by {@code
 * delay.c}, a resource of this package, which also specifies its command line and its counters.
 *
 * <p>The hosts of kv-faults inject faults, and are unfit for measuring. Their relay needs a JVM's
 * hosts file and delays one read after the other, so it limits throughput too. Their slow disk is a
 * preloaded library, which a static program such as etcd does not load.
 */
@NullMarked
package io.kvorum.bench.delay;

import org.jspecify.annotations.NullMarked;
