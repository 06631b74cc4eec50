package dev.flotilla.bench.load;

import java.util.List;

/**
 * The results of the measurement phase.
 *
 * @param measuredNanos actual duration
 * @param perSecond successes in each second of the phase
 * @param reconnects counted over the whole run
 * @param clientCpuNanos CPU time of this whole process, including JIT compilation and garbage
 *     collection
 */
public record LoadResult(
    long measuredNanos, Stats stats, List<Long> perSecond, long reconnects, long clientCpuNanos) {}
