/**
 * The client process of a comparison: one JVM that loads the keys, warms a system up and measures
 * it with each kind of client. It is the same for every system; only the drivers differ.
 */
@NullMarked
package dev.flotilla.bench.client;

import org.jspecify.annotations.NullMarked;
