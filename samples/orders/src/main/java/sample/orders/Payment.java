// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import java.math.BigDecimal;
import java.util.UUID;

/** An entry of the ledger. */
record Payment(UUID id, String order, BigDecimal amount) {}
