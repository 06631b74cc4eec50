/** JSON serialization helpers for the servers and the CLI. */
@NullMarked
package dev.flotilla.server.json;

import org.jspecify.annotations.NullMarked;
