// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

/** The kinds of request to a {@link Target}, one for each of its methods. */
public enum Access {
  /** See {@link Target#put}. */
  PUT(true),
  /** See {@link Target#batch}. */
  BATCH(true),
  /** See {@link Target#compareAndSet}. */
  COMPARE_AND_SET(true),
  /** See {@link Target#add}. */
  ADD(true),
  /** See {@link Target#merge}. */
  MERGE(true),
  /** See {@link Target#transfer}. */
  TRANSFER(true),
  /** See {@link Target#lockAndRelease}. */
  LOCK(true),
  /** See {@link Target#get}. */
  GET(false),
  /** See {@link Target#followerGet}. */
  FOLLOWER_GET(false),
  /** See {@link Target#leaseGet}. */
  LEASE_GET(false),
  /** See {@link Target#scan}. */
  SCAN(false),
  /** See {@link Target#insertRow}. */
  INSERT_ROW(true),
  /** See {@link Target#lookUpRow}. */
  LOOK_UP_ROW(false),
  /** See {@link Target#work}. */
  WORK(true),
  /** See {@link Target#openDatabase}. */
  TPCC(true),
  /** See {@link Target#openRegister}. */
  TATP(true),
  /** The reads of {@link Target#openRegister}. */
  TATP_READ(false),
  /** See {@link Target#openArchive}. */
  COLD(true),
  /** The reads of {@link Target#openArchive}. */
  COLD_READ(false),
  /** See {@link Target#openPurchases}. */
  WHOLE(true);

  private final boolean writes;

  Access(boolean writes) {
    this.writes = writes;
  }

  /** Whether this kind of request changes the stored data. */
  boolean writes() {
    return writes;
  }
}
