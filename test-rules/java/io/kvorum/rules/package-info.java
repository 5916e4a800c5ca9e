// SPDX-License-Identifier: Apache-2.0
/**
 * Rules that hold in every module. The parent pom adds this folder to the tests of each, and JUnit
 * and jqwik find the extensions through the service loader.
 */
package io.kvorum.rules;
