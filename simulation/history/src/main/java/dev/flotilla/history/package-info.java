/**
 * Histories of operations as clients saw them, and the check for linearizability: whether a
 * database that executes one operation at a time could have given the same answers.
 *
 * <p>Linearizability is defined in M. Herlihy and J. Wing, "Linearizability: a correctness
 * condition for concurrent objects", TOPLAS 12(3), 1990. It is local (§3.2 there), so each key is
 * checked alone. The search is that of J. Wing and C. Gong, "Testing and verifying concurrent
 * objects", JPDC 17, 1993, with the memoization of G. Lowe, "Testing for linearizability",
 * Concurrency and Computation 29(4), 2017.
 *
 * <p>Transactions over several keys have a check of their own, for strict serializability. It draws
 * the dependencies of A. Adya's thesis (MIT, 1999) from lists of unique elements, as in K.
 * Kingsbury and P. Alvaro, "Elle: inferring isolation anomalies from experimental observations",
 * 2020.
 *
 * <p>The package depends only on the JDK and uses no network, clock or thread, so that it serves
 * the simulator and tests with real processes. The same history always gets the same verdict.
 */
@NullMarked
package dev.flotilla.history;

import org.jspecify.annotations.NullMarked;
