/**
 * The stored results of {@code bench/run} and {@code bench/large/run}, and the pages that are
 * written from them. Nothing here measures.
 */
@NullMarked
package dev.flotilla.bench.report;

import org.jspecify.annotations.NullMarked;
