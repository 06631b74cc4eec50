/**
 * The load generator's database abstraction, comparable to YCSB's bindings: operations, client
 * drivers and validated responses. The package depends only on the JDK, to avoid conflicts with
 * other databases' client libraries.
 */
@NullMarked
package dev.flotilla.bench.driver;

import org.jspecify.annotations.NullMarked;
