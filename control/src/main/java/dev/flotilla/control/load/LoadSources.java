package dev.flotilla.control.load;

import java.util.List;

/**
 * The balancers whose operations a load report covers.
 *
 * @param balancers the balancers' names, starting with the one that produced the report
 * @param missing the balancers that stopped reporting in the last ten minutes without a graceful
 *     shutdown
 * @param warning one sentence on what the report omits, or empty if nothing is known to be missing
 */
public record LoadSources(List<String> balancers, List<String> missing, String warning) {}
