package dev.flotilla.transfer.live;

import dev.flotilla.redis.rdb.RdbValue;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs a live migration from or to Redis: the initial copy, the replication of changes, and the
 * <i>cutover</i> (a final comparison after the application's writers have stopped). A Redis Cluster
 * has one <i>shard</i> per master; any other server is a single shard.
 */
public final class RedisMigration implements AutoCloseable {
  /**
   * The names of changed keys may use a tenth of the heap in the {@link ChangeFeed}s, and as much
   * again once they are taken from there and await copying.
   */
  private static final int HEAP_DIVISOR = 10;

  private static final int MAX_CUTOVER_FAILOVERS = 3;

  /**
   * The options of a migration.
   *
   * @param overwrites whether the target may already have keys
   * @param prunes whether the target may already have keys, and those that the source lacks are
   *     deleted
   * @param once whether the writers have already stopped, so that no changes need replicating
   * @param comparesAll whether the cutover always compares all keys
   */
  public record Settings(boolean overwrites, boolean prunes, boolean once, boolean comparesAll) {}

  private final Settings settings;
  private final MigrationHost host;
  private final MigrationReport report;
  private final List<ChangeReplicator> shards = new ArrayList<>();
  private final List<LibraryCopier> libraries = new ArrayList<>();
  private final Set<String> announcedReasons = new HashSet<>();
  private final ReplicationLoop loop;
  private Consumer<CopyReport> clusterCheck = _ -> {};

  /**
   * Whether the source restarted or failed over with fewer keys before the initial copy was
   * complete.
   */
  private boolean hasLostKeys;

  public RedisMigration(Settings settings, MigrationHost host) {
    this.settings = settings;
    this.host = host;
    this.report = new MigrationReport(host);
    this.loop = new ReplicationLoop(shards, host);
  }

  /**
   * Adds a shard. All shards must select the same keys apart from their slots, and each needs a
   * separate connection to the target.
   */
  public void add(ShardCopy copy, ChangeFeed changes) {
    shards.add(new ChangeReplicator(copy, changes, settings.prunes(), host, report::warnOnce));
    libraries.add(new LibraryCopier(settings.overwrites() || settings.prunes()));
  }

  /** Sets a check for what the Redis port cannot show, such as other keys and quotas. */
  public void checkClusterWith(Consumer<CopyReport> check) {
    clusterCheck = check;
  }

  public MigrationReport run() throws InterruptedException {
    boolean hadKeys = checkTarget();
    host.beginWriting();
    for (ChangeReplicator shard : shards) {
      shard.subscribe(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR / shards.size());
      if (settings.comparesAll()) {
        shard.disableVerification("--compare-all is given");
      }
    }
    if (!settings.once()) {
      announceFullComparison();
      report.warnOfSkippedDatabases(databasesLeftOut());
      missingFeatures(firstShard().scope.isUnfiltered())
          .forEach(missing -> host.printProblem("warning: cannot copy " + missing));
      // The operator learns this early, and not only after the writers have stopped.
      clusterCheck.accept(
          new CopyReport("cannot copy", line -> host.printProblem("warning: " + line)));
    }
    shards.forEach(shard -> shard.copy.mayHaveOwnValues = hadKeys);
    report.jsonResult().put("copied", copyAll());
    shards.forEach(shard -> shard.copy.mayHaveOwnValues = false);
    if (!settings.once()) {
      loop.follow(
          host.installStopHandler(),
          this::announceFullComparison,
          () ->
              report.warnOfTargetOnlyKeys(
                  shards.stream().mapToLong(shard -> shard.findings().targetOnlyCount()).sum(),
                  firstShard().target,
                  settings.prunes()));
    }
    CutoverOutcome outcome = cutOverAtCurrentMasters(hadKeys);
    report.jsonResult().put("changes", shards.stream().mapToLong(ChangeReplicator::changes).sum());
    // The operator may stop the source on seeing the result, so it is asked everything before that.
    Map<Integer, Long> leftOut = databasesLeftOut();
    ShardCopy first = firstShard();
    List<String> namespaces =
        first.withRetries(() -> first.source.namespacesLeftOut(first.initialState));
    reportObstacles(outcome, !leftOut.isEmpty());
    clusterCheck.accept(report.account);
    report.conclude(outcome, firstShard().target, mayHaveUnrelatedKeys(hadKeys), settings.prunes());
    report.warnOfSkippedDatabases(leftOut);
    for (String namespace : namespaces) {
      host.printProblem(
          "warning: the namespace %s stays behind. To copy it, give its token as the password."
              .formatted(namespace));
    }
    report.jsonResult().put("databasesLeftOut", leftOut.keySet());
    return report;
  }

  /**
   * Returns whether the target may legitimately have keys that the source lacks. That is possible
   * even if the target was empty at first, because several migrations with {@code --overwrite} may
   * fill it concurrently. But if this migration has missed any changes, such a key could also be
   * its own leftover copy of a key that the source has deleted.
   */
  private boolean mayHaveUnrelatedKeys(boolean hadKeys) {
    return hadKeys
        || (settings.overwrites()
            && !settings.once()
            && shards.stream().allMatch(ChangeReplicator::hasSeenAllChanges));
  }

  private ShardCopy firstShard() {
    return shards.getFirst().copy;
  }

  private Map<Integer, Long> databasesLeftOut() throws InterruptedException {
    return firstShard().withRetries(firstShard().source::databasesLeftOut);
  }

  private void announceFullComparison() {
    loop.unverifiableReason()
        .filter(announcedReasons::add)
        .ifPresent(reason ->
            host.printProblem(
                "note: all keys will be compared after the writers stop, because " + reason + "."));
  }

  /**
   * Returns whether the target may have keys that did not come from the source, and throws if the
   * settings forbid that. Keys that equal the source's are allowed, so that a copy can be repeated.
   */
  private boolean checkTarget() throws InterruptedException {
    boolean overwrites = settings.overwrites() || settings.prunes();
    for (ChangeReplicator shard : shards) {
      ShardCopy copy = shard.copy;
      CopyTarget target = copy.target;
      for (int database : copy.scope.databasesBelow(target.databases())) {
        ShardCopy.BatchVisitor areAllowed =
            keys ->
                !overwrites
                    && copy.withRetries(() -> copy.source.databases(copy.initialState))
                        .contains(database)
                    && copy.findDiffering(database, keys).isEmpty();
        // A scan that its visitor has stopped returns -1.
        if (copy.scan(target.server(), database, areAllowed) >= 0) {
          continue;
        }
        if (overwrites) {
          return true;
        }
        throw TransferException.failed(
            "%s has keys in database %d already, which differ from the source's."
                .formatted(target.isFlotilla() ? "This cluster" : target.server(), database),
            "--overwrite replaces those that the source has too. --prune also deletes the others.");
      }
    }
    return false;
  }

  private long copyAll() throws InterruptedException {
    Findings findings = new Findings(settings.once() ? (_, _) -> {} : report::warnOnce);
    PassProgress progress =
        new PassProgress(host.progress("copied"), shards, /* scansTarget= */ false);
    for (ChangeReplicator shard : shards) {
      ShardCopy copy = shard.copy;
      new KeyspacePass(copy, findings, /* deletesTargetOnlyKeys= */ false)
          .copyAll((sourceKeys, targetKeys) -> {
            progress.advance(sourceKeys, targetKeys);
            if (!settings.once()) {
              loop.replicateIfDue();
            }
            return true;
          });
      SourceState after = copy.state();
      hasLostKeys |=
          !copy.hasSameDataset(after) && after.keys() < copy.initialState.persistentKeys();
    }
    long copied = findings.keys - findings.omittedKeys();
    host.printLine("%,d keys copied".formatted(copied));
    return copied;
  }

  /**
   * Runs the cutover, and repeats it after a failover. A comparison is valid only if its servers
   * are still the masters afterwards.
   */
  private CutoverOutcome cutOverAtCurrentMasters(boolean hadKeys) throws InterruptedException {
    for (int attempt = 0; attempt <= MAX_CUTOVER_FAILOVERS; attempt++) {
      long before = failovers();
      CutoverOutcome outcome = attempt == 0 ? cutOver(hadKeys) : compareAll();
      for (ChangeReplicator shard : shards) {
        shard.copy.withRetries(shard.copy.failovers::check);
      }
      if (failovers() == before) {
        return outcome;
      }
    }
    throw TransferException.failed(
        "Redis has failed over during each comparison.",
        "Copy again with --overwrite when it is stable.");
  }

  private long failovers() {
    return shards.stream().mapToLong(shard -> shard.copy.failovers.count()).sum();
  }

  /** Compares only the dirty keys if possible, and otherwise recopies them and compares all. */
  private CutoverOutcome cutOver(boolean hadKeys) throws InterruptedException {
    if (!settings.once()) {
      for (ChangeReplicator shard : shards) {
        shard.collectChanges(/* upToNow= */ true);
      }
      if (shards.stream()
          .allMatch(shard ->
              shard.isVerified()
                  && (mayHaveUnrelatedKeys(hadKeys)
                      || shard.findings().tracksAllTargetOnlyKeys()))) {
        host.printLine("Comparing the latest changes.");
        Optional<CutoverOutcome> outcome = new IncrementalCutover(shards, host).run();
        if (outcome.isPresent()) {
          outcome
              .get()
              .shards()
              .forEach(findings ->
                  findings.omissions.forEach(
                      (key, omission) -> report.omit(key, omission.reason())));
          return outcome.get();
        }
      }
      for (ChangeReplicator shard : shards) {
        shard.repairDirtyKeys(/* ignoresBackoff= */ true);
      }
    }
    return compareAll();
  }

  private CutoverOutcome compareAll() throws InterruptedException {
    host.printLine("Comparing both sides.");
    return new FullCutover(shards, settings.prunes(), host, report::omit).run();
  }

  /**
   * Returns the source's function libraries and search indexes that the target lacks. With {@code
   * loads}, the libraries are copied instead of only reported.
   */
  private Set<String> missingFeatures(boolean loads) throws InterruptedException {
    Set<String> missing = new LinkedHashSet<>();
    // Deletions come first, because a new library may have taken over a function's name.
    List<ShardCopy> copies = shards.stream().map(shard -> shard.copy).toList();
    ShardCopy first = firstShard();
    for (LibraryCopier copier : libraries) {
      missing.addAll(
          first.withRetries(() ->
              copier.deleteRemoved(
                  copies, first.target.server().inDatabase(0), settings.prunes())));
    }
    for (int i = 0; i < shards.size(); i++) {
      ShardCopy copy = shards.get(i).copy;
      LibraryCopier copier = libraries.get(i);
      missing.addAll(
          copy.withRetries(() ->
              copier.copy(
                  copy.source, copy.source.state(), copy.target.server().inDatabase(0), loads)));
      missing.addAll(copy.withRetries(() -> MissingFeatures.searchIndexes(copy.source)));
    }
    return missing;
  }

  /** Reports why the sides are not equal, other than by single keys and active writers. */
  private void reportObstacles(CutoverOutcome outcome, boolean skipsDatabases)
      throws InterruptedException {
    outcome.shards().stream()
        .flatMap(shard -> shard.sourceProblems.stream())
        .distinct()
        .forEach(problem -> report.addObstacle(CopyOutcome.UNKNOWN, problem));
    if (outcome.any(Findings::mayHaveEvictedKeys)) {
      report.addObstacle(CopyOutcome.UNKNOWN, firstShard().target.evictionError());
    }
    if (IntStream.range(0, shards.size())
        .anyMatch(i -> !shards.get(i).copy.hasSameDataset(outcome.states().get(i)))) {
      String restart = "The source may have restarted or failed over during the copy";
      if (hasLostKeys || outcome.sum(Findings::targetOnlyCount) > 0) {
        outcome.shards().forEach(shard -> report.nameKeptKeys(shard, firstShard().target));
        report.addObstacle(
            CopyOutcome.UNKNOWN,
            restart
                + ", and lost keys. Their copies are kept, and may be the only ones. Copy again with --prune only if nobody needs them.");
      } else {
        host.printProblem("warning: " + restart + ". The copy has the values that it has now.");
      }
    }
    if (!settings.prunes()
        && IntStream.range(0, shards.size())
            .anyMatch(i -> shards.get(i).hasMissedDeletions(outcome.shards().get(i)))) {
      report.addObstacle(
          CopyOutcome.UNKNOWN,
          "Keys may have been deleted at the source without a notification, and their copies remain.");
    }
    for (ChangeReplicator shard : shards) {
      for (DatabaseKey key : shard.copy.streamsWithProducers) {
        report.addObstacle(
            CopyOutcome.CHANGED,
            "changed on the way: %s: %s"
                .formatted(
                    SourceKey.describe(key.database(), key.name()), RdbValue.LOST_PRODUCERS));
      }
    }
    // Functions and indexes belong to a whole server. If some keys are not migrated, they may
    // belong to the application that uses those keys, so leaving them behind is only a warning.
    boolean skipsKeys =
        !firstShard().scope.isUnfiltered()
            && (skipsDatabases
                || !firstShard().target.isFlotilla()
                || shards.stream().anyMatch(shard -> shard.copy.hasSeenKeyOutsidePrefix()));
    for (String missing : missingFeatures(!skipsKeys)) {
      if (skipsKeys) {
        host.printProblem("warning: not copied: " + missing);
      } else {
        report.addObstacle(CopyOutcome.LEFT_OUT, "not copied: " + missing);
      }
    }
  }

  @Override
  public void close() {
    shards.forEach(ChangeReplicator::close);
  }
}
