/**
 * A Redis (RESP) client that reads and writes the keys of a live migration. It uses ordinary
 * commands rather than replication, because hosted services reject PSYNC, and often DUMP and
 * RESTORE.
 *
 * <p>Any method that contacts a server may throw {@link
 * dev.flotilla.transfer.resp.OutageException}, which is retryable, or {@link
 * dev.flotilla.transfer.resp.RefusalException}.
 */
@NullMarked
package dev.flotilla.transfer.resp;

import org.jspecify.annotations.NullMarked;
