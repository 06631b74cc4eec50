/**
 * A comparative benchmark ({@code bench/run compare}), which measures Flotilla and similar
 * databases on one machine, one at a time. {@code Systems} lists the databases. Those written in
 * Java have separate builds under {@code bench/compare}.
 */
@NullMarked
package dev.flotilla.bench.compare;

import org.jspecify.annotations.NullMarked;
