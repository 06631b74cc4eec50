/**
 * A server that speaks Redis's protocol (RESP) as a source and a target, through ordinary commands.
 * Hosted services refuse PSYNC, and often DUMP and RESTORE.
 *
 * <p>Any method that talks to a server may throw {@link dev.flotilla.transfer.resp.OutageException}
 * or {@link dev.flotilla.transfer.resp.RefusalException}.
 */
@NullMarked
package dev.flotilla.transfer.resp;

import org.jspecify.annotations.NullMarked;
