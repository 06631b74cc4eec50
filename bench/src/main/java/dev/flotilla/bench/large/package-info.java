/**
 * {@code bench/run large}: one large group on real processes, whose memory is watched and may be
 * capped.
 */
@NullMarked
package dev.flotilla.bench.large;

import org.jspecify.annotations.NullMarked;
