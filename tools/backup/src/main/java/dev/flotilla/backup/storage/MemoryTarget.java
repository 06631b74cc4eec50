package dev.flotilla.backup.storage;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** An in-memory {@link Target} (backup storage location), for the simulator and for tests. */
public final class MemoryTarget implements Target {
  private final SortedMap<String, byte[]> objects = new TreeMap<>();

  @Override
  public synchronized void put(String name, byte[] content) {
    objects.put(name, content.clone());
  }

  @Override
  public synchronized Optional<byte[]> get(String name) {
    return Optional.ofNullable(objects.get(name)).map(byte[]::clone);
  }

  @Override
  public synchronized List<ObjectInfo> list(String prefix) {
    return objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
        .map(object -> new ObjectInfo(object.getKey(), object.getValue().length))
        .toList();
  }

  @Override
  public synchronized void delete(String name) {
    objects.remove(name);
  }

  /** Returns an independent copy with the same objects. */
  public synchronized MemoryTarget copy() {
    MemoryTarget copy = new MemoryTarget();
    copy.objects.putAll(objects);
    return copy;
  }

  @Override
  public String location() {
    return "memory";
  }
}
