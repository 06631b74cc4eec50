/** The sockets and the clock of a recovery, whose steps have none. */
@NullMarked
package dev.flotilla.backup.grpc;

import org.jspecify.annotations.NullMarked;
