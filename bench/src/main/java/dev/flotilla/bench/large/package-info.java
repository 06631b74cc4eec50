/**
 * A data volume test ({@code bench/run large}), which runs one large group on real processes whose
 * memory is monitored and optionally capped.
 */
@NullMarked
package dev.flotilla.bench.large;

import org.jspecify.annotations.NullMarked;
