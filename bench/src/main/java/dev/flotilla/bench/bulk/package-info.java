/** Bulk loading for benchmarks: writes millions of keys to Flotilla. */
@NullMarked
package dev.flotilla.bench.bulk;

import org.jspecify.annotations.NullMarked;
