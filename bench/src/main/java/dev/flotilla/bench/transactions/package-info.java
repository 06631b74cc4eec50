/**
 * The benchmark of transactions: against single requests, and against etcd and MongoDB.
 *
 * <p>Three groups run on three nodes, and warm up for two minutes. All load comes from one client,
 * which goes straight to the leaders. Puts and gets go to 10,000 keys with values of 128 bytes. The
 * parts compare:
 *
 * <ul>
 *   <li>{@code writes}, {@code latency}: single puts, and transactions of two puts in one group or
 *       in two, with 64 in flight or with one. A transaction counts once.
 *   <li>{@code snapshots}: single gets, and snapshots of two keys in two groups, with 64 in flight.
 *   <li>{@code contention}: one client and 64 whose transactions add to two of ten accounts. They
 *       share one router, and time out after two seconds.
 *   <li>{@code transfers}: 64 clients that read two of 10,000 accounts, and write both if neither
 *       has changed. After a conflict a transfer starts again, and counts once. Afterwards the
 *       accounts must have changed, and must have their first total.
 * </ul>
 *
 * <p>For a transfer, Flotilla runs {@code transact} with two gets and two puts; about two thirds
 * span two groups. In etcd, one {@code Txn} reads both accounts, and another compares their
 * revisions and writes. MongoDB runs one {@code find} and one {@code bulkWrite} in {@code
 * withTransaction}; about half span both shards. Its election timeout is a day, so that a pause
 * causes no election.
 */
@NullMarked
package dev.flotilla.bench.transactions;

import org.jspecify.annotations.NullMarked;
