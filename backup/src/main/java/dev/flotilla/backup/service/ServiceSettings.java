package dev.flotilla.backup.service;

import java.time.Duration;

/**
 * @param backupEvery between two backups
 * @param keep how far back every time stays restorable
 * @param cutEvery between two cuts
 * @param pruneEvery between two rounds of pruning and merging
 * @param spoolBytes the most that waits on the agent's disk for the target
 * @param readBack whether a backup checks the objects that it shares with earlier ones
 */
public record ServiceSettings(
    Duration backupEvery,
    Duration keep,
    Duration cutEvery,
    Duration pruneEvery,
    long spoolBytes,
    boolean readBack) {}
