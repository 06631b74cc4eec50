package dev.flotilla.system.faults;

import dev.flotilla.history.Recorder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The keys that clients contend for, one current key per lane. Checking linearizability is cheap
 * only while a key has few operations and few unknown outcomes, so a lane switches to a new key
 * when either limit is reached.
 */
final class KeyLanes {
  private static final int ROOM_LEFT = 24;
  private static final int MAX_OPEN = 12;

  private final String prefix;
  private final Recorder recorder;
  private final List<String> used = new ArrayList<>();
  private final Map<Integer, String> current = new HashMap<>();
  private final Map<String, Integer> open = new HashMap<>();

  KeyLanes(String prefix, Recorder recorder) {
    this.prefix = prefix;
    this.recorder = recorder;
  }

  synchronized String key(int lane) {
    String key = current.get(lane);
    if (key == null
        || recorder.remainingCapacity(key) < ROOM_LEFT
        || open.getOrDefault(key, 0) > MAX_OPEN) {
      key = prefix + lane + "-" + used.size();
      used.add(key);
      current.put(lane, key);
    }
    return key;
  }

  synchronized void opened(String key) {
    open.merge(key, 1, Integer::sum);
  }

  /** All keys so far. */
  synchronized List<String> used() {
    return List.copyOf(used);
  }
}
