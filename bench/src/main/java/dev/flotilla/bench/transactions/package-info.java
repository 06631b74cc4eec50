/** The benchmark of transactions: against single requests, and against etcd and MongoDB. */
@NullMarked
package dev.flotilla.bench.transactions;

import org.jspecify.annotations.NullMarked;
