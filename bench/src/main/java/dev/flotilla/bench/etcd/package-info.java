/** Benchmarks of watches and leases in etcd's API. */
@NullMarked
package dev.flotilla.bench.etcd;

import org.jspecify.annotations.NullMarked;
