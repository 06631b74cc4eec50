package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable read from a simulated balancer's cache. Unlike a production read, it does not fall
 * back to reading from the leader. Before the cache returns a hit, it must send roll calls:
 * requests by which a majority of the key's group confirms the leader, and the leader reports
 * changed keys. This class checks that those requests were sent after the read began.
 */
final class CheckedLookup extends Lookup {
  private final World world;
  private final RouterProcess process;
  private final int size;
  private final long rollCallsAtStart;
  private final Consumer<CheckedLookup> check;

  /**
   * Creates a lookup that reads all keys atomically. Must be called on the process's event loop.
   *
   * @param process the simulated balancer
   * @param check verifies the values after a hit
   */
  CheckedLookup(
      World world, RouterProcess process, List<ByteString> keys, Consumer<CheckedLookup> check) {
    super(keys, /* atomic= */ true);
    this.world = world;
    this.process = process;
    this.size = keys.size();
    this.rollCallsAtStart = process.rollCallLog().sentCount();
    this.check = check;
  }

  void start() {
    var _ = process.openCache().read(this);
  }

  /** Returns the value of each key, with null for an absent key. */
  List<@Nullable ByteString> values() {
    List<@Nullable ByteString> values = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      values.add(record(i).isPresent() ? record(i).value() : null);
    }
    return values;
  }

  @Override
  protected void onFound() {
    world
        .trace()
        .event(
            process.endpoint(), "cached read", size, record(0).changeRevision(), rollCallsAtStart);
    // The simulator records a failed check, instead of letting it throw into the cache's code.
    world.check(() -> {
      check.accept(this);
      for (int i = 0; i < size; i++) {
        process.rollCallLog().requireConfirmed(group(i), rollCallsAtStart);
      }
    });
  }

  @Override
  protected void onFallback() {}
}
