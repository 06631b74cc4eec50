package dev.flotilla.bench.load;

import java.util.List;

/**
 * The results of a load generator's measurement phase.
 *
 * @param measuredNanos the actual duration of the phase
 * @param perSecond the number of successes in each second of the phase
 * @param reconnects the number of reconnects during the whole run, including the warm-up
 * @param clientCpuNanos the CPU time of this whole process, including JIT compilation and garbage
 *     collection
 */
public record LoadResult(
    long measuredNanos, Stats stats, List<Long> perSecond, long reconnects, long clientCpuNanos) {}
