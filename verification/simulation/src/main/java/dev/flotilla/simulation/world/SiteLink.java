package dev.flotilla.simulation.world;

/**
 * The simulated network link between two sites (data centers), which are numbered from 1.
 *
 * @param kilobitsPerSecond the bandwidth in each direction, shared by all connections
 */
public record SiteLink(int one, int other, int roundTripMillis, int kilobitsPerSecond) {}
