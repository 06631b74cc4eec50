/** Reads, validates and writes the cluster file. Opens no socket and starts nothing. */
@NullMarked
package dev.flotilla.server.config;

import org.jspecify.annotations.NullMarked;
