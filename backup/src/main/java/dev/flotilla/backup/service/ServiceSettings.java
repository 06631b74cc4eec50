package dev.flotilla.backup.service;

import java.time.Duration;

/**
 * The settings of the continuous backup service.
 *
 * @param backupInterval the interval between backups
 * @param retention how far back every point in time stays restorable
 * @param cutInterval the interval between cuts (consistent restore points)
 * @param pruneInterval the interval between runs of pruning and log segment merging
 * @param spoolBytes the maximum size of the log that is buffered on the local disk until it is
 *     uploaded
 * @param verifyReusedObjects whether a backup verifies the objects that it shares with earlier
 *     backups
 */
public record ServiceSettings(
    Duration backupInterval,
    Duration retention,
    Duration cutInterval,
    Duration pruneInterval,
    long spoolBytes,
    boolean verifyReusedObjects) {}
