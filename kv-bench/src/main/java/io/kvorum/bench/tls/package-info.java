// SPDX-License-Identifier: Apache-2.0
/** The certificates of replicas that are measured over TLS. */
@NullMarked
package io.kvorum.bench.tls;

import org.jspecify.annotations.NullMarked;
