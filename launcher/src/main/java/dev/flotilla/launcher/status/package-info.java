/**
 * The state of a running cluster, as several commands show it: its tables, the progress of a
 * change, and the comparison of replicas.
 */
@NullMarked
package dev.flotilla.launcher.status;

import org.jspecify.annotations.NullMarked;
