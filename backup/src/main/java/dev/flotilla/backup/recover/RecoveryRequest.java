package dev.flotilla.backup.recover;

import java.util.List;

/**
 * What an operator asks for. Groups and nodes are given by name.
 *
 * @param lost the nodes that stay off for good
 * @param founders the voters of the recovered group; empty to have them chosen
 * @param acceptEmpty whether slots, or a keyspace, of which no copy is left may start empty
 * @param acceptOpen whether {@code meta} may start without its users and roles
 * @param minFloor the least number at which the counters continue; 0 = the clock decides
 */
public record RecoveryRequest(
    String group,
    List<String> lost,
    List<String> founders,
    boolean acceptEmpty,
    boolean acceptOpen,
    long minFloor) {}
