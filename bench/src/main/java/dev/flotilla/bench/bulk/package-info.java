/** Loads millions of keys into Flotilla, and reads them back. */
@NullMarked
package dev.flotilla.bench.bulk;

import org.jspecify.annotations.NullMarked;
