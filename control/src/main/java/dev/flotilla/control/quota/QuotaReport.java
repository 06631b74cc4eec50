package dev.flotilla.control.quota;

import java.util.List;

/**
 * The response to listing or changing the storage quotas. The HTTP API serializes this record
 * directly.
 *
 * @param summary a one-sentence description of the requested change, or of what a list leaves out;
 *     may be empty
 * @param changed whether the change was stored; false for a dry run, or if nothing needed to change
 * @param quotas the quotas, sorted by key prefix
 */
public record QuotaReport(
    String summary, boolean dryRun, boolean changed, List<QuotaStatus> quotas) {}
