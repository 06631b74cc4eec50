package dev.flotilla.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.MeasuredEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;

/**
 * A log with the expected results and state after each entry. Every replica must match them,
 * regardless of its storage engine, batching, crashes and checkpoint installations.
 */
public final class ReplayedLog<M extends StateMachine> {
  private final List<CommittedEntry> log;
  private final Function<KvEngine, M> open;
  private final Function<M, Object> describe;
  private final List<String> results = new ArrayList<>();
  private final List<Long> hashes = new ArrayList<>();
  private final List<Object> descriptions = new ArrayList<>();

  /**
   * Applies the entries one by one.
   *
   * @param describe what must be equal on all replicas beside the hash, counts and audits for
   *     example
   */
  public ReplayedLog(
      List<CommittedEntry> log, Function<KvEngine, M> open, Function<M, Object> describe) {
    this.log = log;
    this.open = open;
    this.describe = describe;
    try (M machine = open.apply(new InMemoryEngine(new SimulatedDisk(), "state"))) {
      for (CommittedEntry entry : log) {
        results.addAll(flatten(machine.apply(List.of(entry))));
        hashes.add(machine.stateHash());
        descriptions.add(describe.apply(machine));
      }
    }
  }

  public List<String> results(int from, int to) {
    return results.subList(from, to);
  }

  /** The state hash after the entry at this index. */
  public long hash(long index) {
    return hashes.get((int) index - 1);
  }

  public static List<String> flatten(List<List<byte[]>> results) {
    return results.stream()
        .map(list -> list.stream().map(Arrays::toString).toList().toString())
        .toList();
  }

  /**
   * Replays the log on both storage engines, each with different random crashes and checkpoint
   * installations.
   */
  public void liveThrough(long seed, Path root, RocksDbResources resources) {
    try (Life memory = new MemoryLife(new Random(seed));
        Life rocks = new RocksLife(new Random(~seed), root, resources)) {
      memory.live();
      rocks.live();
      assertThat(memory.restarts + rocks.restarts).isPositive();
      assertThat(memory.installs + rocks.installs).isPositive();
    }
  }

  private abstract class Life implements AutoCloseable {
    final Random random;
    M machine;
    int restarts;
    int installs;
    private int checkpoints;

    Life(Random random) {
      this.random = random;
    }

    abstract M open();

    abstract void crash();

    abstract String emptyFolder(String name);

    void live() {
      machine = open();
      String saved = null;
      AppliedPosition durable = AppliedPosition.NONE;
      while (machine.applied().index() < log.size()) {
        int from = (int) machine.applied().index();
        int to = Math.min(log.size(), from + random.nextInt(1, 40));
        assertThat(flatten(machine.apply(log.subList(from, to)))).isEqualTo(results(from, to));
        check();
        switch (random.nextInt(10)) {
          case 0, 1 -> durable = machine.flush();
          case 2 -> {
            crash();
            machine = open();
            assertThat(machine.applied().index()).isGreaterThanOrEqualTo(durable.index());
            restarts++;
            check();
          }
          case 3 -> {
            saved = emptyFolder("checkpoint-" + checkpoints++);
            assertThat(machine.checkpoint(saved)).isEqualTo(machine.applied());
          }
          case 4 -> {
            if (saved != null && random.nextBoolean()) {
              // Simulates a new follower that receives a snapshot.
              machine.install(saved);
              durable = machine.applied();
              installs++;
              saved = null;
              check();
            }
          }
          default -> {}
        }
      }
    }

    private void check() {
      int index = (int) machine.applied().index();
      if (index == 0) {
        return;
      }
      assertThat(machine.stateHash()).as("at %d", index).isEqualTo(hash(index));
      assertThat(describe.apply(machine)).isEqualTo(descriptions.get(index - 1));
      machine.wake(); // must have no side effects
    }

    @Override
    public void close() {
      machine.close();
    }
  }

  private final class MemoryLife extends Life {
    private final SimulatedDisk disk = new SimulatedDisk();

    MemoryLife(Random random) {
      super(random);
    }

    @Override
    M open() {
      // Most batches spill, at places that differ after each restart.
      return open.apply(
          new MeasuredEngine(new InMemoryEngine(disk, "g1/state"), 500 << random.nextInt(8)));
    }

    @Override
    void crash() {
      disk.crash(random);
    }

    @Override
    String emptyFolder(String name) {
      try {
        disk.createDirectories("g1/" + name);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return "g1/" + name;
    }
  }

  private final class RocksLife extends Life {
    private final Path root;
    private final RocksDbResources resources;

    RocksLife(Random random, Path root, RocksDbResources resources) {
      super(random);
      this.root = root;
      this.resources = resources;
    }

    @Override
    M open() {
      return open.apply(new RocksDbEngine(root, "g1/state", resources));
    }

    @Override
    void crash() {
      machine.close();
    }

    @Override
    String emptyFolder(String name) {
      try {
        Files.createDirectories(root.resolve("g1").resolve(name));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return "g1/" + name;
    }
  }
}
