package dev.flotilla.raft.log;

/**
 * The owner of a write-ahead log. Every segment records it, so that a segment of another node, or
 * one from before this node's disk was replaced, is detected (hazard H50).
 *
 * @param incarnation the random id of the node's data directory
 */
public record LogIdentity(int node, long incarnation) {}
