/**
 * Bulk loading and verification for benchmarks: writes millions of keys to Flotilla, and reads them
 * back.
 */
@NullMarked
package dev.flotilla.bench.bulk;

import org.jspecify.annotations.NullMarked;
