package dev.flotilla.backup.recover;

import java.util.List;

/**
 * An operator's request to recover a group that has lost its quorum. Groups and nodes are given by
 * name.
 *
 * @param lost the nodes that are permanently lost
 * @param initialVoters the voters of the recovered group, or empty to choose them automatically
 * @param acceptEmpty whether slots or an etcd keyspace with no surviving copy may start empty
 * @param acceptOpenAccess whether the metadata group may start without its users and roles
 * @param minStartIndex a lower bound for the value at which log indexes and revisions resume, or 0
 *     for none. That value is normally the current time in microseconds, which exceeds all earlier
 *     ones
 */
public record RecoveryRequest(
    String group,
    List<String> lost,
    List<String> initialVoters,
    boolean acceptEmpty,
    boolean acceptOpenAccess,
    long minStartIndex) {}
