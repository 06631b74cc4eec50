/**
 * Operational benchmarks: the {@code bench/run} subcommands that measure a Flotilla cluster with
 * more groups, during leadership transfers, under monitoring, and during backups.
 */
@NullMarked
package dev.flotilla.bench.scenarios;

import org.jspecify.annotations.NullMarked;
