/** Transactions on real processes. {@code TransactionLoad} is the checked load that they share. */
@NullMarked
package dev.flotilla.system.txn;

import org.jspecify.annotations.NullMarked;
