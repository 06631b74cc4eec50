package dev.flotilla.server.backup;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.raft.BackupHandler;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies changes of the backup record, which determines the Raft log entries that the node retains
 * for archiving, and what its status shows. Every node watches the record, so every replica retains
 * those entries, even after a restart.
 */
final class BackupRecordListener implements Consumer<MetaCopy> {
  private static final Logger LOG = LoggerFactory.getLogger(BackupRecordListener.class);

  private final BackupHandler node;
  private final int metaGroup;
  private BackupRecord previous = BackupRecord.getDefaultInstance();

  BackupRecordListener(BackupHandler node, int metaGroup) {
    this.node = node;
    this.metaGroup = metaGroup;
  }

  @Override
  public synchronized void accept(MetaCopy metadata) {
    BackupRecord record;
    try {
      record = BackupRecords.parse(Optional.ofNullable(metadata.entries().get(BackupRecords.KEY)));
    } catch (IllegalStateException e) {
      LOG.error("event=backup-record-not-readable", e);
      return;
    }
    record
        .getTargetsMap()
        .forEach((name, target) -> {
          // keepLog retains a target's unarchived entries for a limited time. A running backup
          // process keeps renewing its lease, so a changed record shows that it is alive. Extending
          // unchanged targets too would retain the log indefinitely for a process that has died.
          if (!target.equals(
              previous.getTargetsOrDefault(name, TargetRecord.getDefaultInstance()))) {
            node.keepLog(name, target.getProgress().getArchivedMap(), target.getKeepLogMillis());
          }
        });
    for (String name : previous.getTargetsMap().keySet()) {
      if (!record.containsTargets(name)) {
        node.keepLog(name, Map.of(), 0);
      }
    }
    previous = record;
    // The targets' timestamps refer to the metadata group's clock.
    node.showTargets(record.getTargetsMap(), metaGroup);
  }
}
