// SPDX-License-Identifier: Apache-2.0
/** A package of which {@code MutateTest} knows every mutant. */
@NullMarked
package io.kvorum.specimen.mutated;

import org.jspecify.annotations.NullMarked;
