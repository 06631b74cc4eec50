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
 * Tells the node what the record of backups says: which entries to keep, and what to show in its
 * status. Every node follows the record, so every replica keeps the entries, also after a restart.
 */
final class RecordFollower implements Consumer<MetaCopy> {
  private static final Logger LOG = LoggerFactory.getLogger(RecordFollower.class);

  private final BackupHandler node;
  private final int metaGroup;
  private BackupRecord known = BackupRecord.getDefaultInstance();

  RecordFollower(BackupHandler node, int metaGroup) {
    this.node = node;
    this.metaGroup = metaGroup;
  }

  @Override
  public synchronized void accept(MetaCopy copy) {
    BackupRecord record;
    try {
      record = BackupRecords.parse(Optional.ofNullable(copy.entries().get(BackupRecords.KEY)));
    } catch (IllegalStateException e) {
      LOG.error("event=backup-record-not-readable", e);
      return;
    }
    record
        .getTargetsMap()
        .forEach((name, target) -> {
          // The renewals of one agent must not keep the log for another that is gone.
          if (!target.equals(known.getTargetsOrDefault(name, TargetRecord.getDefaultInstance()))) {
            node.keepLog(name, target.getProgress().getArchivedMap(), target.getKeepLogMillis());
          }
        });
    for (String name : known.getTargetsMap().keySet()) {
      if (!record.containsTargets(name)) {
        node.keepLog(name, Map.of(), 0);
      }
    }
    known = record;
    node.showTargets(record.getTargetsMap(), metaGroup);
  }
}
