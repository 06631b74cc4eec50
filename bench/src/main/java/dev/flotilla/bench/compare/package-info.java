/**
 * {@code bench/run compare}: Flotilla and similar databases on one machine, one at a time. {@code
 * Systems} lists them, and those in Java have their own builds under {@code bench/compare}.
 */
@NullMarked
package dev.flotilla.bench.compare;

import org.jspecify.annotations.NullMarked;
