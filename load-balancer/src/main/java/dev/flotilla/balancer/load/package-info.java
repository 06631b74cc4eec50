/**
 * Workload statistics: operation rates, hot keys and the slow log. Each operation of each protocol
 * produces exactly one {@link dev.flotilla.balancer.load.OperationRecord}. The record describes the
 * operation as the client sent it, regardless of batching and retries.
 */
@NullMarked
package dev.flotilla.balancer.load;

import org.jspecify.annotations.NullMarked;
