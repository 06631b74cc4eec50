package dev.flotilla.control.operations;

import java.util.List;

/**
 * A site, and what its loss would mean for the cluster as it is now. The API serves this record as
 * it is, so its names are fields of it.
 *
 * @param name empty for the nodes that name no zone
 * @param listed whether the setting {@code sites} has it. The planner puts no replica into others
 * @param answering how many of its nodes do
 * @param leaders how many groups its nodes lead
 * @param survivesLoss whether every group has a majority of working voters outside it
 * @param stoppedByLoss the groups that have not
 * @param majorityOf the groups of whose voters it holds a majority, so that its loss may lose
 *     writes
 */
public record Site(
    String name,
    boolean listed,
    List<String> nodes,
    int answering,
    int leaders,
    boolean survivesLoss,
    List<String> stoppedByLoss,
    List<String> majorityOf) {}
