package dev.flotilla.server.node;

/**
 * The reason why the cluster requires a running node to stop.
 *
 * @param removed true if an operator has removed the node, or false if the cluster refuses to
 *     register it
 * @param message the explanation for the operator, in complete sentences
 */
public record NodeStopReason(boolean removed, String message) {}
