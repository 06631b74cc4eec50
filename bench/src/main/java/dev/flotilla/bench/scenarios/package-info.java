/**
 * The subcommands of {@code bench/run} that measure one cluster of Flotilla while it is operated:
 * with more groups, during transfers of leadership, while it is watched, and while it is backed up.
 */
@NullMarked
package dev.flotilla.bench.scenarios;

import org.jspecify.annotations.NullMarked;
