package dev.flotilla.control.load;

import java.util.List;

/**
 * Whose operations a report covers.
 *
 * @param balancers their names; the first is the one that was asked
 * @param missing balancers that have gone silent without stopping, in the last ten minutes
 * @param warning what the report lacks, in one sentence; empty = nothing is known to be lacking
 */
public record LoadSources(List<String> balancers, List<String> missing, String warning) {}
