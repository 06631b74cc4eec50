/**
 * {@code bench/run growth}: what background work costs clients, what groups give and cost, and what
 * an idle or a new cluster needs. Most parts share one warm cluster.
 */
@NullMarked
package dev.flotilla.bench.growth;

import org.jspecify.annotations.NullMarked;
