package dev.flotilla.client;

/** How many jobs of a {@link JobQueue} are in each state. */
public record JobCounts(long ready, long delayed, long running, long dead) {}
