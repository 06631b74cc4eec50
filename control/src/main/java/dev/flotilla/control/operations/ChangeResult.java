package dev.flotilla.control.operations;

import java.util.List;

/**
 * The result of an administrative change or its dry run. The {@code slots}, {@code bytes} and
 * {@code seconds} are estimates for all data that has to be migrated afterwards.
 *
 * @param summary a one-sentence description of the change
 * @param changed whether the change was stored; false for a dry run, or if the desired state
 *     already included it
 * @param seconds the estimated duration, or 0 if unknown; {@link Overview.Progress} has an estimate
 *     once slots have moved
 * @param nodes the names of the nodes that receive new replicas
 */
public record ChangeResult(
    String summary,
    boolean dryRun,
    boolean changed,
    int slots,
    long bytes,
    long seconds,
    List<String> nodes) {}
