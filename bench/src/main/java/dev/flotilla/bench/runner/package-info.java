/**
 * The command-line entry point of {@code bench/run}, which registers all benchmarks as subcommands.
 */
@NullMarked
package dev.flotilla.bench.runner;

import org.jspecify.annotations.NullMarked;
