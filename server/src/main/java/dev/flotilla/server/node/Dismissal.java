package dev.flotilla.server.node;

/**
 * Why a running node must stop.
 *
 * @param removed true if an operator has removed it; false if the cluster refuses to register it
 * @param message whole sentences
 */
public record Dismissal(boolean removed, String message) {}
