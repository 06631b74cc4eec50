/** Load generation: workloads, open and closed loops, run phases and statistics. */
@NullMarked
package dev.flotilla.bench.load;

import org.jspecify.annotations.NullMarked;
