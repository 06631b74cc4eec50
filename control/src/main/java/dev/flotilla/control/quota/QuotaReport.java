package dev.flotilla.control.quota;

import java.util.List;

/**
 * The quotas after a change, or without one. The API serves this record as it is.
 *
 * @param summary of the change that was asked for, in one sentence; empty when there was none
 * @param changed whether that change was stored; false for a dry run, and when it was so already
 * @param quotas ascending by prefix
 */
public record QuotaReport(
    String summary, boolean dryRun, boolean changed, List<QuotaStatus> quotas) {}
