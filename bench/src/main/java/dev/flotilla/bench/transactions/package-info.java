/**
 * Transaction benchmarks, which compare transactions with single-key requests, and with those of
 * etcd and MongoDB.
 *
 * <p>Three groups run on three nodes, and warm up for two minutes. All load comes from one client,
 * which connects directly to the leaders. Puts and gets use 10,000 keys with values of 128 bytes.
 * The benchmark's parts compare:
 *
 * <ul>
 *   <li>{@code writes}, {@code latency}: single puts, and transactions of two puts in one group or
 *       in two, with 64 requests in flight or with one. A transaction counts as one operation.
 *   <li>{@code snapshots}: single gets, and snapshot reads of two keys in two groups, with 64
 *       requests in flight.
 *   <li>{@code contention}: one client and 64 clients whose transactions add to two of ten
 *       accounts. The clients share one router (which sends their requests to the leaders), and
 *       time out after two seconds.
 *   <li>{@code transfers}: 64 clients that read two of 10,000 accounts, and write both if neither
 *       has changed. A transfer is retried after a conflict, and counts as one operation. A final
 *       check verifies that the balances have changed and that their total has not.
 * </ul>
 *
 * <p>For a transfer, Flotilla runs {@code transact} with two gets and two puts; about two thirds of
 * the transfers span two groups. In etcd, one {@code Txn} reads both accounts, and another compares
 * their revisions and writes. MongoDB runs one {@code find} and one {@code bulkWrite} in {@code
 * withTransaction}; about half of the transfers span both shards. MongoDB's election timeout is a
 * day, so that pausing it while another system is measured causes no election.
 */
@NullMarked
package dev.flotilla.bench.transactions;

import org.jspecify.annotations.NullMarked;
