package dev.flotilla.common.liveness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One value for each group, which is created on first use. Ids may be far apart, so a loop over the
 * groups must use {@link #values} and not count up to the highest id. Thread-safe.
 */
public final class PerGroup<T> {
  /** Both lists are replaced when a group is added, so that readers need no lock. */
  private record Tables<T>(List<@Nullable T> byId, List<T> values) {}

  private final IntFunction<T> create;
  private volatile Tables<T> tables = new Tables<>(new ArrayList<>(), List.of());

  public PerGroup(IntFunction<T> create) {
    this.create = create;
  }

  public T of(int group) {
    T value = find(group);
    return value != null ? value : add(group);
  }

  /** Returns the values that exist, in the order of their groups' ids. */
  public List<T> values() {
    return tables.values;
  }

  private @Nullable T find(int group) {
    List<@Nullable T> byId = tables.byId;
    return group < byId.size() ? byId.get(group) : null;
  }

  private synchronized T add(int group) {
    T value = find(group);
    if (value == null) {
      value = create.apply(group);
      List<@Nullable T> byId = new ArrayList<>(tables.byId);
      while (byId.size() <= group) {
        byId.add(null);
      }
      byId.set(group, value);
      List<T> values = new ArrayList<>();
      for (T each : byId) {
        if (each != null) {
          values.add(each);
        }
      }
      tables = new Tables<>(byId, List.copyOf(values));
    }
    return value;
  }
}
