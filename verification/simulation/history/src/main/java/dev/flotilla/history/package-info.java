/**
 * Linearizability and strict serializability checking of client histories. A history is
 * linearizable if a database that executes one operation at a time could have returned the same
 * responses.
 *
 * <p>Linearizability is defined in M. Herlihy and J. Wing, "Linearizability: a correctness
 * condition for concurrent objects", TOPLAS 12(3), 1990. The property is local (§3.2 of that
 * paper), so each key is checked independently. The search is that of J. Wing and C. Gong, "Testing
 * and verifying concurrent objects", JPDC 17, 1993, with the memoization of G. Lowe, "Testing for
 * linearizability", Concurrency and Computation 29(4), 2017.
 *
 * <p>Multi-key transactions have a separate checker, for strict serializability. That checker
 * infers the dependencies of A. Adya's thesis (MIT, 1999) from lists of unique elements, as in K.
 * Kingsbury and P. Alvaro, "Elle: inferring isolation anomalies from experimental observations",
 * 2020.
 *
 * <p>The package depends only on the JDK and uses no network, clock or thread, so that both the
 * simulator and tests with real processes can use it. The same history always gets the same
 * verdict.
 */
@NullMarked
package dev.flotilla.history;

import org.jspecify.annotations.NullMarked;
