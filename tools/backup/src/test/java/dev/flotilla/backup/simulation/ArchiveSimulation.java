package dev.flotilla.backup.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.fixture.Harm;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.source.SourceException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * A deterministic, seeded simulation of months of activity on one backup target. The real backup
 * service, pruner, verifier and restore run against a model cluster, whose data directories can be
 * copied and rolled back.
 */
final class ArchiveSimulation {
  private static final int EVENTS = 40;
  private static final Duration MONTH = Duration.ofDays(30);
  private static final Duration FOR_EVER = Duration.ofDays(100_000);
  private static final Duration SERVICE_KEEP = Duration.ofMinutes(1);
  private static final List<Duration> PERIODS =
      List.of(Duration.ofSeconds(1), Duration.ofHours(1), Duration.ofDays(14));

  private interface Command {
    void run() throws IOException;
  }

  final List<String> trace = new ArrayList<>();

  private final SplittableRandom random;
  private final Set<Situation> reached;
  private final RetentionRules retention;
  private final RestoreRules restores;
  private final List<Event> events = new ArrayList<>();

  private ArchiveRig rig = new ArchiveRig();
  private FakeSource coldCopy = rig.cluster.copy();
  private boolean serving;
  private Duration commandOffset = Duration.ZERO;
  private int clusterJumps;
  private int commandJumps;
  private int restoresAndCopies;
  private int lastGroup = 3;

  ArchiveSimulation(long seed, Set<Situation> reached) {
    this.reached = reached;
    random = new SplittableRandom(seed);
    retention = new RetentionRules(reached);
    restores = new RestoreRules(reached);
    rig.cluster.level = random.nextBoolean() ? Levels.MINIMUM : Levels.NEWEST;
    // Swarm testing: omitting some faults lets a run explore the others more deeply.
    Arrays.stream(Event.values())
        .filter(event -> event.weight > 2 || random.nextInt(3) > 0)
        .forEach(event -> events.addAll(Collections.nCopies(event.weight, event)));
  }

  void run() throws IOException {
    for (int i = 0; i < EVENTS; i++) {
      Event event = pick(events);
      trace.add(event.name());
      handle(event);
      rig.cluster.pass(Duration.ofSeconds(2));
    }
    restores.compare(rig);
    checkThatNothingStaysForEver();
  }

  private void handle(Event event) throws IOException {
    switch (event) {
      case SERVE -> serve();
      case CREATE -> create();
      case PRUNE -> prune(pick(PERIODS));
      case DROP_BACKUP -> drop(name -> name.contains("/backups/"), 2);
      case DROP_GENERATION -> drop(name -> !name.startsWith(generation()), 0);
      case WAIT -> rig.cluster.pass(pick(PERIODS).multipliedBy(2));
      case CLUSTER_CLOCK_JUMPS -> {
        rig.cluster.lead = rig.cluster.lead.plus(MONTH);
        clusterJumps++;
      }
      case COMMAND_CLOCK_JUMPS -> {
        Duration offset = MONTH.multipliedBy(random.nextInt(-1, 2));
        rig.clock.jump(offset.minus(commandOffset));
        commandOffset = offset;
        commandJumps++;
      }
      case COPY_FOLDERS -> coldCopy = rig.cluster.copy();
      case ROLL_BACK -> rollBack();
      case RESTORE -> {
        rig = rigFor(rig.cluster.restored(100 + restoresAndCopies++), rig.target.objects);
        coldCopy = rig.cluster.copy();
        clusterJumps++;
      }
      case COPY_TARGET -> copyTarget();
      case DAMAGE -> damage();
      case LOCK -> {
        int share = random.nextInt(1, 4);
        rig.target.locked = name -> !name.contains("/inventor") && name.length() % share == 0;
        prune(PERIODS.getFirst());
        rig.target.locked = _ -> false;
      }
      case INCOMPLETE_LISTING -> {
        List<String> left =
            rig.target.names().stream().filter(_ -> random.nextInt(8) == 0).toList();
        rig.target.unlisted = left::contains;
        prune(pick(PERIODS));
        rig.target.unlisted = _ -> false;
      }
      case KILL -> {
        rig.target.killAfter(random.nextInt(10));
        handle(pick(List.of(Event.SERVE, Event.CREATE, Event.PRUNE)));
        rig.target.killAfter(Integer.MAX_VALUE);
      }
      case SECOND_WRITER -> secondWriter();
      case CLONE_WRITES -> cloneWrites();
      case ADD_GROUP -> {
        rig.cluster.addGroup(++lastGroup);
        serve();
      }
      case REMOVE_GROUP -> rig.cluster.removeGroup(random.nextInt(2, lastGroup + 1));
      case COMPARE -> restores.compare(rig);
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String generation() {
    return ObjectNames.generation(rig.cluster.readBackupRecord().getRecord().getGeneration());
  }

  private RetentionRules.Moment now() {
    return new RetentionRules.Moment(rig.cluster.wallMillis(), clusterJumps, commandJumps);
  }

  private List<String> wholeBackups() {
    restores.remember(rig.cluster);
    return retention.wholeBackups(rig.target, now());
  }

  /** Returns whether the command has succeeded. */
  private boolean attempt(Command command) {
    try {
      command.run();
      return true;
    } catch (FaultyTarget.Killed _) {
      reached.add(Situation.WRITER_KILLED);
    } catch (IOException e) {
      trace.add("  " + e.getMessage());
      noteIf(e.getMessage().contains("--allow-last"), Situation.LAST_BACKUP_NOT_DROPPED);
      noteIf(e.getMessage().contains("the listing"), Situation.LISTING_REFUSED);
      noteIf(
          e instanceof ArchiveException it && it.reason() == ArchiveException.Reason.PROTECTED,
          Situation.DELETE_REFUSED);
      noteIf(
          e instanceof SourceException it && it.reason() == SourceException.Reason.LEASE_LOST,
          Situation.FIRST_WRITER_ENDED);
    }
    return false;
  }

  private void noteIf(boolean condition, Situation outcome) {
    if (condition) {
      reached.add(outcome);
    }
  }

  /**
   * Runs a command, checks that it deleted only backups older than {@code keep}, and returns
   * whether it succeeded.
   */
  private boolean write(Duration keep, Command command) {
    List<String> before = wholeBackups();
    boolean done = attempt(command);
    retention.checkPruning(before, wholeBackups(), keep, now());
    return done;
  }

  private void stopService() {
    serving = false;
    rig.cluster.expireLeases();
  }

  private void serve() {
    if (!serving) {
      serving = write(SERVICE_KEEP, () -> rig.start(Duration.ofSeconds(25), SERVICE_KEEP, 1 << 30));
    }
    for (int rounds = random.nextInt(1, 10); rounds > 0 && serving; rounds--) {
      serving = write(SERVICE_KEEP, () -> rig.rounds(1));
    }
  }

  private boolean create() throws IOException {
    stopService();
    List<Map<Integer, Long>> atCut = new ArrayList<>();
    boolean done =
        write(
            FOR_EVER,
            () -> {
              long label = rig.create().manifest().getCut().getMillis();
              atCut.add(rig.cluster.hashesAtCuts.get(label));
            });
    if (done) {
      restores.checkNewestIs(rig, atCut.getFirst());
    }
    return done;
  }

  private void prune(Duration keep) {
    stopService();
    write(
        keep,
        () -> noteIf(!rig.prune(keep).keptAsFallback().isEmpty(), Situation.OLD_BACKUP_SPARED));
  }

  /**
   * Picks a matching object, and drops the generation or backup named by its path segment at index
   * {@code part}.
   */
  private void drop(Predicate<String> objects, int part) {
    List<String> names = rig.target.names().stream().filter(objects).toList();
    if (!names.isEmpty()) {
      stopService();
      String name = pick(names).split("/", -1)[part];
      List<String> before = wholeBackups();
      noteIf(attempt(() -> rig.drop(name)) && part == 0, Situation.GENERATION_DROPPED);
      retention.checkDrop(before, wholeBackups());
    }
  }

  private void rollBack() throws IOException {
    rig.cluster.putBack(coldCopy);
    clusterJumps++;
    String before = generation();
    for (int writes = random.nextInt(30); writes > 0; writes--) {
      rig.cluster.write();
    }
    handle(pick(List.of(Event.SERVE, Event.CREATE, Event.PRUNE)));
    noteIf(!generation().equals(before), Situation.ROLL_BACK_NOTICED);
  }

  /**
   * Returns a rig for the given cluster and objects that keeps the current clock offset and target
   * location.
   */
  private ArchiveRig rigFor(FakeSource cluster, MemoryTarget objects) {
    serving = false;
    ArchiveRig next = new ArchiveRig(cluster, objects);
    next.clock.jump(commandOffset);
    next.target.location = rig.target.location;
    next.target.archived = rig.target.archived;
    return next;
  }

  /**
   * Switches to a copy of the target, and writes to it while the original's service still holds its
   * lease.
   */
  private void copyTarget() {
    MemoryTarget copy = rig.target.objects.copy();
    serve();
    boolean besideService = serving;
    rig = rigFor(rig.cluster, copy);
    rig.target.location = "copy" + restoresAndCopies++;
    noteIf(write(FOR_EVER, rig::create) && besideService, Situation.COPY_WRITTEN);
  }

  /** Damages a random object. Favours recent ones, because pruning relies on the newest backup. */
  private void damage() {
    List<String> names = rig.target.names();
    if (random.nextBoolean()) {
      names = rig.target.puts.reversed().stream().limit(8).filter(names::contains).toList();
    }
    if (!names.isEmpty()) {
      String name = pick(names);
      Harm harm = pick(List.of(Harm.values()));
      if (rig.target.objects.get(name).orElseThrow().length > 0) {
        trace.add("  " + harm + " " + name);
        harm.apply(rig.target, name);
        if (harm == Harm.FLIPPED_BIT) {
          restores.flipped.add(name);
        }
      }
    }
  }

  /**
   * Runs a pruner while the service holds the lease, and again after the paused service's lease has
   * expired.
   */
  private void secondWriter() {
    serve();
    if (serving) {
      Duration keep = PERIODS.getFirst();
      noteIf(!write(keep, () -> rig.prune(keep)), Situation.SECOND_WRITER_REFUSED);
      prune(keep);
      serving = true;
      serve();
    }
  }

  /**
   * Backs up a clone of the cluster to the same target. The clone has separate leases, so nothing
   * prevents this.
   */
  private void cloneWrites() {
    boolean wasServing = serving;
    ArchiveRig clone = rigFor(rig.cluster.copy(), rig.target.objects);
    serving = wasServing;
    write(FOR_EVER, clone::create);
    restores.remember(clone.cluster);
  }

  private void checkThatNothingStaysForEver() throws IOException {
    trace.add("the end");
    rig.target.archived = _ -> false;
    rig.cluster.pass(Duration.ofHours(1));
    assertThat(create()).as("a backup can be taken").isTrue();
    rig.cluster.pass(Duration.ofHours(1));
    prune(PERIODS.getFirst());
    assertThat(rig.archive.generation(generation()).backupIds()).as("the old ones go").hasSize(1);
  }
}
