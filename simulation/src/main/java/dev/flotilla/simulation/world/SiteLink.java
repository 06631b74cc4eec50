package dev.flotilla.simulation.world;

/**
 * The link between two sites, which are numbered from 1.
 *
 * @param kilobitsPerSecond in each direction, for all connections together
 */
public record SiteLink(int one, int other, int roundTripMillis, int kilobitsPerSecond) {}
