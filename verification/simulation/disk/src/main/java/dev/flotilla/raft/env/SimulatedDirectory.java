package dev.flotilla.raft.env;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A directory of a {@link SimulatedDisk}, with its current entries, its durable entries, and the
 * changes that have not been synced. An entry ({@link SimulatedNode}) is a subdirectory or a file
 * ({@link SimulatedInode}).
 */
final class SimulatedDirectory implements SimulatedNode {
  private final TreeMap<String, SimulatedNode> current = new TreeMap<>();
  private final TreeMap<String, SimulatedNode> durable = new TreeMap<>();

  /**
   * The unsynced changes to the entries. In a crash, each change survives or is lost atomically.
   */
  private final List<Consumer<Map<String, SimulatedNode>>> pending = new ArrayList<>();

  Optional<SimulatedNode> get(String name) {
    return Optional.ofNullable(current.get(name));
  }

  List<String> names() {
    return List.copyOf(current.keySet());
  }

  boolean isEmpty() {
    return current.isEmpty();
  }

  void set(String name, SimulatedNode node) {
    change(names -> names.put(name, node));
  }

  void remove(String name) {
    change(names -> names.remove(name));
  }

  void rename(String from, String to, SimulatedNode node) {
    change(names -> {
      names.remove(from);
      names.put(to, node);
    });
  }

  void sync() {
    pending.forEach(change -> change.accept(durable));
    pending.clear();
  }

  /**
   * Simulates a power loss. With {@code tearWholeSectors}, a partly written sector also loses its
   * previously synced bytes.
   */
  @Override
  public void crash(RandomGenerator random, boolean tearWholeSectors) {
    double survivalProbability = random.nextDouble();
    for (Consumer<Map<String, SimulatedNode>> change : pending) {
      if (random.nextDouble() < survivalProbability) {
        change.accept(durable);
      }
    }
    resetToDurable();
    current.values().forEach(node -> node.crash(random, tearWholeSectors));
  }

  @Override
  public void dropUnsynced() {
    resetToDurable();
    current.values().forEach(SimulatedNode::dropUnsynced);
  }

  @Override
  public SimulatedDirectory copyDurable() {
    SimulatedDirectory copy = new SimulatedDirectory();
    durable.forEach((name, node) -> copy.durable.put(name, node.copyDurable()));
    copy.resetToDurable();
    return copy;
  }

  /** Visits all files below this directory, with their paths. */
  void forEachFile(String prefix, BiConsumer<String, SimulatedInode> visit) {
    current.forEach((name, node) -> {
      switch (node) {
        case SimulatedDirectory directory -> directory.forEachFile(prefix + name + "/", visit);
        case SimulatedInode file -> visit.accept(prefix + name, file);
      }
    });
  }

  private void resetToDurable() {
    pending.clear();
    current.clear();
    current.putAll(durable);
  }

  private void change(Consumer<Map<String, SimulatedNode>> change) {
    change.accept(current);
    pending.add(change);
  }
}
