/**
 * The stored results of {@code bench/run}, and the pages that are written from them. Nothing here
 * measures.
 */
@NullMarked
package dev.flotilla.bench.report;

import org.jspecify.annotations.NullMarked;
