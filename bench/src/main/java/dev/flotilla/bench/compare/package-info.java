/**
 * Compares Flotilla with similar databases on one machine, one at a time. {@code bench/compare/run}
 * builds the systems and starts {@code CompareMain}, which starts the systems' servers ({@code
 * server}) and a client process ({@code client}), stores the results and writes the page.
 */
@NullMarked
package dev.flotilla.bench.compare;

import org.jspecify.annotations.NullMarked;
