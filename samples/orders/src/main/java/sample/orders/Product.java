// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import java.math.BigDecimal;

record Product(String sku, BigDecimal price, int stock) {}
