// SPDX-License-Identifier: Apache-2.0
/** Internal: the encodings of keys, and digests. */
@NullMarked
package io.kvorum.api.internal.codec;

import org.jspecify.annotations.NullMarked;
