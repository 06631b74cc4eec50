/** The program behind {@code bench/run}, which lists all benchmarks. */
@NullMarked
package dev.flotilla.bench.runner;

import org.jspecify.annotations.NullMarked;
