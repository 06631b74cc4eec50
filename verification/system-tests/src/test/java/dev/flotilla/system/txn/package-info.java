/**
 * Tests transactions on real processes. The tests share {@code TransactionLoad}, a workload whose
 * results are verified.
 */
@NullMarked
package dev.flotilla.system.txn;

import org.jspecify.annotations.NullMarked;
