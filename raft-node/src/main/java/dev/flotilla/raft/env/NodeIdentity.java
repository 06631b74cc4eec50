package dev.flotilla.raft.env;

/**
 * Identifies the owner of a data directory.
 *
 * @param node the id of the node, starting at 1
 * @param incarnation a random number chosen when the directory is created. A node that lost its
 *     directory gets a new one, so that peers can detect the loss (hazard H50)
 */
public record NodeIdentity(String clusterId, int node, long incarnation) {}
