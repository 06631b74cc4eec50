package dev.flotilla.control.operations;

import java.util.List;

/**
 * A change that was stored, or would be. The figures are estimates for all that then has to move.
 *
 * @param summary one sentence
 * @param changed false for a dry run, and when the change was wanted already
 * @param seconds 0 = not known; {@link Overview.Progress} has an estimate once slots have moved
 * @param nodes the names of the nodes that get new replicas
 */
public record ChangeResult(
    String summary,
    boolean dryRun,
    boolean changed,
    int slots,
    long bytes,
    long seconds,
    List<String> nodes) {}
