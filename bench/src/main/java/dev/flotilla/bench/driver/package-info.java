/**
 * The load generator's interface to a database: operations, drivers and checked answers. Depends
 * only on the JDK, to avoid conflicts with other databases' client libraries.
 */
@NullMarked
package dev.flotilla.bench.driver;

import org.jspecify.annotations.NullMarked;
