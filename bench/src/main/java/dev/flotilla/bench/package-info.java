/**
 * The command-line interface of the load generator, {@code flotilla bench}: options and reports.
 */
@NullMarked
package dev.flotilla.bench;

import org.jspecify.annotations.NullMarked;
