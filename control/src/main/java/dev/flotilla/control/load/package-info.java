/**
 * Aggregation of load statistics across all balancers. Each balancer posts a summary to the {@link
 * dev.flotilla.control.load.LoadAggregator} on every voter of the metadata group, and reads the
 * other balancers' totals from there. The exchange needs no Raft leader, so it keeps working during
 * the outages that the statistics should help to diagnose.
 */
@NullMarked
package dev.flotilla.control.load;

import org.jspecify.annotations.NullMarked;
