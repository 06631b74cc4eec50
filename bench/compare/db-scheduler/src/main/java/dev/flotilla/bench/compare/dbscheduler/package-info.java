/** The side of db-scheduler and PostgreSQL in {@code bench/run jobs}. */
@NullMarked
package dev.flotilla.bench.compare.dbscheduler;

import org.jspecify.annotations.NullMarked;
