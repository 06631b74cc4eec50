/**
 * Load from Java: a client that loads the keys and then takes one turn after the other, in the
 * runner's JVM or in its own. It is the same for every system; only the drivers differ.
 */
@NullMarked
package dev.flotilla.bench.client;

import org.jspecify.annotations.NullMarked;
