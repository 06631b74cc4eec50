/** A node's side of backups: its gRPC services, and its copy of the record of backups. */
@NullMarked
package dev.flotilla.server.backup;

import org.jspecify.annotations.NullMarked;
