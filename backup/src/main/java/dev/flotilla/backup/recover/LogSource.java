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

/** A state of one group and the entries after it: a survivor's, or the archive's. */
public interface LogSource {

  /** As in "the replica on n1". */
  String description();

  /** The last entry that is known to be committed. */
  LogPosition committed();

  LogPosition end();

  /** The term of an entry after {@link #committed}; 0 if the log ends before it. */
  long termAt(long index);

  /** Applies the whole log. The workspace holds one open replay of each group at most. */
  Replay replay(GroupSpec group, Workspace workspace, ProgressMeter progress) throws IOException;

  /**
   * The newest log by term and index, as in an election. Without a majority that is not enough: a
   * deposed leader's log may end in a later term than a committed entry that it lacks (the Raft
   * paper's figure 8). So only the logs count that have all that is known to be committed.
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
