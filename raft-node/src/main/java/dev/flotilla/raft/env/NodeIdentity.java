package dev.flotilla.raft.env;

/**
 * Identifies the owner of a data folder.
 *
 * @param clusterId name of the cluster
 * @param node id of the node, from 1
 * @param incarnation random number drawn when the folder is created. A node that lost its folder
 *     gets a new one, so that peers can detect the loss (H50)
 */
public record NodeIdentity(String clusterId, int node, long incarnation) {}
