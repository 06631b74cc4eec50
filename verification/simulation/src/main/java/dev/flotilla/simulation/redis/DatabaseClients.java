package dev.flotilla.simulation.redis;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Clients of all balancers that compete for the few keys of a database. They are its only clients,
 * so the model covers the commands that list or flush it. Each history has its own database and one
 * {@link CommandMix}.
 */
final class DatabaseClients {
  private static final int DATABASES = 10;
  private static final int MAX_IN_FLIGHT = 6;
  private static final long MILLIS = 1_000_000;
  private static final int TTL_MILLIS = 40;
  private static final int DEADLINE_MILLIS = 600_000;

  /** The time in which leaders learn that their nodes' clocks are right again. */
  private static final long CLOCK_RECOVERY_NANOS = 1_000 * MILLIS;

  private record Database(int number, CommandMix mix, RedisHistory history) {}

  private record Expiry(RedisHistory history, RedisStep step, long setNanos, long dueNanos) {}

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final DatabaseSteps steps;
  private final List<Database> databases = new ArrayList<>();
  private final List<Expiry> expiries = new ArrayList<>();
  private int inFlight;

  /** Keys that were set before this time may expire early, because a clock was ahead. */
  private long clocksRightNanos;

  /** A deadline that is set while the clocks are behind is late by that much afterwards. */
  private boolean hasClockBeenBehind;

  DatabaseClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
    this.steps = new DatabaseSteps(random.split());
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  void begin(CommandMix mix) {
    if (world.hosts().stream().anyMatch(host -> host.clock().wallOffsetMillis() > 0)) {
      clocksRightNanos = now() + CLOCK_RECOVERY_NANOS;
    }
    hasClockBeenBehind |=
        world.hosts().stream().anyMatch(host -> host.clock().wallOffsetMillis() < 0);
    // Deadlines prove nothing while a clock is ahead, and would use up the databases.
    if (inFlight >= MAX_IN_FLIGHT || (mix == CommandMix.DEADLINES && now() < clocksRightNanos)) {
      return;
    }
    if (databases.isEmpty() || databases.getLast().history.isFull()) {
      if (databases.size() == DATABASES) {
        return;
      }
      databases.add(new Database(databases.size() + 1, mix, new RedisHistory(world)));
    }
    // Two balancers get their commands at the same instant.
    int first = random.nextInt(ports.size());
    for (int i = 0; i < 2; i++) {
      Database database = databases.getLast();
      connect(
          ports.get((first + i) % ports.size()), database, connection -> run(database, connection));
    }
  }

  private void run(Database database, SimulatedRedisPort.Connection connection) {
    switch (database.mix) {
      case PIPELINES -> {
        if (random.nextInt(4) == 0) {
          connection.port().timeOutWrites(database.number, steps.anyString(), 5 * MILLIS);
        }
        send(database, connection, steps.mixedPipeline());
      }
      case WAITERS -> send(database, connection, steps.waiters());
      case LISTINGS ->
          send(
              database,
              connection,
              hasRangeLocks(connection.port()) ? steps.listings() : List.of(steps.set()));
      case FLUSHES ->
          send(
              database,
              connection,
              hasRangeLocks(connection.port()) ? steps.flushes() : List.of(steps.set()));
      case WATCHES -> watchOrChange(database, connection);
      case EXPIRY -> raceWithExpiry(database, connection);
      case DEADLINES -> setDeadline(database, connection);
    }
  }

  /** Listings are atomic only after the upgrade has been finalized. */
  private static boolean hasRangeLocks(SimulatedRedisPort port) {
    return port.process.router().layout().level() >= Levels.V0_8;
  }

  private void watchOrChange(Database database, SimulatedRedisPort.Connection connection) {
    String key = DatabaseSteps.STRINGS.get(random.nextInt(2));
    if (random.nextBoolean() || !ports.stream().allMatch(SimulatedRedisPort::marksAbsentKeys)) {
      send(database, connection, steps.createAndDelete(key, steps.anyString()));
      return;
    }
    inFlight++;
    database.history.watch(
        connection,
        key,
        List.of(),
        watch -> {
          if (watch == null) {
            inFlight--;
          } else {
            Runnable exec =
                () -> database.history.exec(watch, List.of(steps.set()), () -> inFlight--);
            world.timeline().after(random.nextLong(30 * MILLIS), exec);
          }
        });
  }

  /** Removes a key's TTL shortly before it ends, while another connection keeps reading the key. */
  private void raceWithExpiry(Database database, SimulatedRedisPort.Connection connection) {
    String key = steps.anyString();
    // A group's time may run an eighth fast while it catches up with its clocks.
    RedisStep set = setWithExpiry(database, key, "PX " + TTL_MILLIS, TTL_MILLIS * MILLIS * 3 / 4);
    long dueNanos = TTL_MILLIS * MILLIS;
    after(
        dueNanos - random.nextLong(dueNanos / 2),
        () ->
            sendAnywhere(
                database,
                List.of(
                    steps.persist(key, ports.stream().allMatch(DatabaseClients::hasRangeLocks)))));
    for (int millis : List.of(-2, 0, 2, 4, 25)) {
      after(
          dueNanos + millis * MILLIS + random.nextLong(2 * MILLIS),
          () -> sendAnywhere(database, List.of(RedisStepGenerator.get(key))));
    }
    send(database, connection, List.of(set));
  }

  private void setDeadline(Database database, SimulatedRedisPort.Connection connection) {
    String key = steps.anyString();
    String option = "PXAT " + (HostClock.wallMillisAt(now()) + DEADLINE_MILLIS);
    RedisStep set = setWithExpiry(database, key, option, DEADLINE_MILLIS * MILLIS);
    List<RedisStep> pipeline = new ArrayList<>(List.of(set, DatabaseSteps.readAll()));
    if (!hasClockBeenBehind && hasRangeLocks(connection.port())) {
      pipeline.addFirst(steps.expiresBefore(HostClock.wallMillisAt(now()) + 2 * DEADLINE_MILLIS));
    }
    send(database, connection, pipeline);
  }

  private RedisStep setWithExpiry(Database database, String key, String option, long ttlNanos) {
    List<RedisStep> both = steps.setAndExpiry(key, option);
    expiries.add(new Expiry(database.history, both.getLast(), now(), now() + ttlNanos));
    return both.getFirst();
  }

  private void after(long nanos, Runnable task) {
    inFlight++;
    world
        .timeline()
        .after(
            nanos,
            () -> {
              inFlight--;
              task.run();
            });
  }

  private void connect(
      SimulatedRedisPort port, Database database, Consumer<SimulatedRedisPort.Connection> next) {
    if (!port.process.router().knowsLevel()) {
      return;
    }
    inFlight++;
    SimulatedRedisPort.Connection connection = port.connectLongLived(/* readsStale= */ false);
    connection.sendForLastReply(
        List.of("SELECT " + database.number),
        reply -> {
          inFlight--;
          if (reply.equals("OK")) {
            next.accept(connection);
          }
        });
  }

  private void sendAnywhere(Database database, List<RedisStep> pipeline) {
    connect(
        ports.get(random.nextInt(ports.size())),
        database,
        connection -> send(database, connection, pipeline));
  }

  /** Sends a pipeline, and reads the keys at once if its last write timed out. */
  private void send(
      Database database, SimulatedRedisPort.Connection connection, List<RedisStep> pipeline) {
    send(
        database,
        connection,
        pipeline,
        last -> {
          if (last.timedOutNanos != SentStep.NEVER) {
            // A read of one key is quicker than the commit that it must not overtake.
            String key =
                DatabaseSteps.STRINGS.stream()
                    .filter(last.step.keys()::contains)
                    .findFirst()
                    .orElseGet(steps::anyString);
            send(
                database,
                connection,
                List.of(RedisStepGenerator.get(key)),
                _ ->
                    after(
                        10 * MILLIS,
                        () ->
                            send(database, connection, List.of(DatabaseSteps.readAll()), _ -> {})));
          }
        });
  }

  private void send(
      Database database,
      SimulatedRedisPort.Connection connection,
      List<RedisStep> pipeline,
      Consumer<SentStep> onLastStep) {
    inFlight++;
    database.history.send(
        connection,
        pipeline,
        sent -> {
          inFlight--;
          onLastStep.accept(sent.getLast());
        });
  }

  /** Adds the stored data as a read to each history whose keys do not expire. */
  void recordStored(
      Collection<StateMachine> groups, String where, long beganNanos, long endedNanos) {
    for (Database database : databases) {
      if (database.mix != CommandMix.EXPIRY && database.mix != CommandMix.DEADLINES) {
        StoredTrees stored = new StoredTrees(groups, database.number, where);
        RedisModel contents = new RedisModel();
        Stream.concat(DatabaseSteps.STRINGS.stream(), DatabaseSteps.LISTS.stream())
            .forEach(key -> contents.store(key, stored.elements(key)));
        database.history.recordSnapshot(where, contents, beganNanos, endedNanos);
      }
    }
  }

  /** Checks the histories for linearizability, and returns the number of steps. */
  int checkHistories() {
    for (Expiry expiry : expiries) {
      expiry.history.allow(
          expiry.step, expiry.setNanos < clocksRightNanos ? expiry.setNanos : expiry.dueNanos);
    }
    return databases.stream().mapToInt(database -> database.history.check()).sum();
  }
}
