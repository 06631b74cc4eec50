package dev.flotilla.raft.env;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A simulated folder: its current names, its durable names, and the changes that are not durable
 * yet.
 */
final class SimulatedFolder implements SimulatedNode {
  private final TreeMap<String, SimulatedNode> current = new TreeMap<>();
  private final TreeMap<String, SimulatedNode> durable = new TreeMap<>();

  /** Each change is atomic. It sets names, or removes those with an empty value. */
  private final List<SortedMap<String, Optional<SimulatedNode>>> pending = new ArrayList<>();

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
    change(new TreeMap<>(Map.of(name, Optional.of(node))));
  }

  void remove(String name) {
    change(new TreeMap<>(Map.of(name, Optional.empty())));
  }

  void rename(String from, String to, SimulatedNode node) {
    TreeMap<String, Optional<SimulatedNode>> both = new TreeMap<>();
    both.put(from, Optional.empty());
    both.put(to, Optional.of(node));
    change(both);
  }

  void sync() {
    pending.forEach(change -> apply(change, durable));
    pending.clear();
  }

  @Override
  public void crash(RandomGenerator random, boolean wholeSectors) {
    double chance = random.nextDouble();
    for (SortedMap<String, Optional<SimulatedNode>> change : pending) {
      if (random.nextDouble() < chance) {
        apply(change, durable);
      }
    }
    resetToDurable();
    current.values().forEach(node -> node.crash(random, wholeSectors));
  }

  @Override
  public void dropUnsynced() {
    resetToDurable();
    current.values().forEach(SimulatedNode::dropUnsynced);
  }

  @Override
  public SimulatedFolder copyDurable() {
    SimulatedFolder copy = new SimulatedFolder();
    durable.forEach((name, node) -> copy.durable.put(name, node.copyDurable()));
    copy.resetToDurable();
    return copy;
  }

  @Override
  public long linkAll() {
    return current.values().stream().mapToLong(SimulatedNode::linkAll).sum();
  }

  @Override
  public void evict() {
    current.values().forEach(SimulatedNode::evict);
  }

  void collectFiles(String prefix, SortedMap<String, Long> files) {
    current.forEach((name, node) -> {
      switch (node) {
        case SimulatedFolder folder -> folder.collectFiles(prefix + name + "/", files);
        case SimulatedInode file -> files.put(prefix + name, (long) file.size());
      }
    });
  }

  private void resetToDurable() {
    pending.clear();
    current.clear();
    current.putAll(durable);
  }

  private void change(SortedMap<String, Optional<SimulatedNode>> change) {
    apply(change, current);
    pending.add(change);
  }

  private static void apply(
      SortedMap<String, Optional<SimulatedNode>> change, SortedMap<String, SimulatedNode> names) {
    change.forEach((name, node) -> {
      if (node.isPresent()) {
        names.put(name, node.get());
      } else {
        names.remove(name);
      }
    });
  }
}
