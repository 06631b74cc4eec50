package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.recovery.v1.LogPosition;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A checkpoint of one group and the log entries after it, from which the group can be recovered.
 * The source is a surviving replica or the backup archive.
 */
public interface LogSource {

  /** Returns a phrase for messages, such as "the replica on n1". */
  String description();

  /** Returns the position of the last entry that is known to be committed. */
  LogPosition committed();

  LogPosition end();

  /** Returns the term of an entry after {@link #committed}, or 0 if the log ends before it. */
  long termAt(long index);

  /**
   * Applies the whole log to a state machine in the workspace (scratch space), which can hold at
   * most one open replay per group.
   */
  Replay replay(GroupSpec group, Workspace workspace, ProgressMeter progress) throws IOException;

  /**
   * Returns the most up-to-date log by term and index, as in an election. That rule is certain to
   * find every committed entry only among a majority of the logs, and fewer may have survived: a
   * deposed leader's log may end in a later term than a committed entry that it lacks (figure 8 of
   * the Raft paper). So only logs that contain every entry known to be committed are considered.
   */
  static <S extends LogSource> Optional<S> newest(List<S> sources) {
    LogPosition committed =
        sources.stream()
            .map(LogSource::committed)
            .max(Comparator.comparingLong(LogPosition::getIndex))
            .orElse(LogPosition.getDefaultInstance());
    return sources.stream()
        .filter(source ->
            source.committed().getIndex() == committed.getIndex()
                || source.termAt(committed.getIndex()) == committed.getTerm())
        .max(
            Comparator.comparingLong((S source) -> source.end().getTerm())
                .thenComparingLong(source -> source.end().getIndex()));
  }
}
