// SPDX-License-Identifier: Apache-2.0
package sample.orders;

record Customer(String id, String email, String name) {}
