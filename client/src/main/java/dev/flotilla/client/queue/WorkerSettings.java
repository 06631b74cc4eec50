package dev.flotilla.client.queue;

import java.time.Duration;

/**
 * How a worker runs jobs.
 *
 * @param threads how many jobs run at a time
 * @param firstBackoff the longest delay after a first failure, which then doubles
 * @param timeout how long a handler may run
 * @param lease the time to live of the worker's lock
 */
public record WorkerSettings(
    int threads,
    int maxAttempts,
    Duration firstBackoff,
    Duration maxBackoff,
    Duration timeout,
    Duration lease) {}
