/**
 * The Java load generator, which preloads the keys and then executes a series of trials (measured
 * runs), either in the benchmark's JVM or in a separate process. The generator is the same for
 * every system; only the client drivers differ.
 */
@NullMarked
package dev.flotilla.bench.client;

import org.jspecify.annotations.NullMarked;
