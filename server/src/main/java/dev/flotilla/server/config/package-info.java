/**
 * Configuration: reads, validates and writes the cluster file, which holds the settings that all
 * processes of a cluster share. This package opens no sockets and starts no services.
 */
@NullMarked
package dev.flotilla.server.config;

import org.jspecify.annotations.NullMarked;
