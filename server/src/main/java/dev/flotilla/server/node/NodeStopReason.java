package dev.flotilla.server.node;

/**
 * Why the cluster requires a running node to stop: an operator has {@code removed} it, or else the
 * cluster refuses to register it. The message is for the operator, in complete sentences.
 */
public record NodeStopReason(boolean removed, String message) {}
