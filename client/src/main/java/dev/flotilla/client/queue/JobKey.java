package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;

/**
 * The parts of a job's key.
 *
 * @param timeMillis when a waiting job is due, or else 0
 * @param worker the worker of a running job, or else empty
 * @param id empty if the key was not written by a queue
 */
public record JobKey(
    ByteString bytes, JobState state, int partition, long timeMillis, String worker, String id) {}
