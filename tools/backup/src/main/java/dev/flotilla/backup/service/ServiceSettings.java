package dev.flotilla.backup.service;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the continuous backup service.
 *
 * @param retention how far back every point in time stays restorable, or null to prune nothing
 * @param pruneInterval the interval between runs of pruning and log segment merging
 * @param spoolBytes the maximum size of the {@link Spool}
 * @param verifyReusedObjects whether a backup verifies the objects that it shares with earlier
 *     backups
 */
public record ServiceSettings(
    Duration backupInterval,
    @Nullable Duration retention,
    Duration cutInterval,
    Duration pruneInterval,
    long spoolBytes,
    boolean verifyReusedObjects) {}
