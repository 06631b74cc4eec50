/**
 * The node's side of backup and disaster recovery: the gRPC services that serve checkpoints, log
 * entries and consistent cuts (one log position per Raft group), and the node's copy of the backup
 * record, in which the metadata group stores the progress of all backups.
 */
@NullMarked
package dev.flotilla.server.backup;

import org.jspecify.annotations.NullMarked;
