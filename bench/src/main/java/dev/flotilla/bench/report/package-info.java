/**
 * Benchmark reporting: the stored results of {@code bench/run}, and the Markdown reports that are
 * generated from them. This package takes no measurements.
 */
@NullMarked
package dev.flotilla.bench.report;

import org.jspecify.annotations.NullMarked;
