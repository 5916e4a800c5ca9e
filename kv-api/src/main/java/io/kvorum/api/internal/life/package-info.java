// SPDX-License-Identifier: Apache-2.0
/** What a store tells mirrors of its end. No part of the API, and dependent on no other package. */
@NullMarked
package io.kvorum.api.internal.life;

import org.jspecify.annotations.NullMarked;
