package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Generates benchmark operations in the proportions of a YCSB-style {@link Mix}. */
final class MixedOperations implements OperationSource {
  /** The maximum scan length, as in YCSB. */
  static final int MAX_SCAN_KEYS = 100;

  private static final int MAX_SCAN_STARTS = 4_096;

  private final Mix mix;

  /**
   * Generates the numbered keys and their values. An insert allocates a key number, and then
   * acknowledges it on success, so that the key can be read, or releases it for reuse.
   */
  private final Dataset data;

  private final SplittableRandom random;
  private final Distribution.Chooser chooser;
  private final boolean latest;

  // Cursors returned by earlier scans. Cursors are opaque, so new scans start from these. Entry 0
  // is always the start of the key range.
  private final List<String> scanStarts = new ArrayList<>(List.of(""));

  // The key number of each connection's pending insert or read-modify-write.
  private final Map<Integer, Integer> inserting = new HashMap<>();
  private final Map<Integer, Integer> modifying = new HashMap<>();

  MixedOperations(Mix mix, Distribution distribution, Dataset data, SplittableRandom random) {
    this.mix = mix;
    this.data = data;
    this.random = random;
    this.chooser = distribution.chooser(random.split());
    this.latest = distribution == Distribution.LATEST;
  }

  @Override
  public LoadOperation next(int connection) {
    return switch (mix.choose(random.nextInt(100))) {
      case READ -> data.get(chooseKey());
      case UPDATE -> data.set(chooseKey(), random);
      case INSERT -> {
        int key = data.allocate();
        inserting.put(connection, key);
        yield data.set(key, random);
      }
      case SCAN ->
          new LoadOperation.Scan(
              data.prefix(),
              1 + random.nextInt(MAX_SCAN_KEYS),
              scanStarts.get(random.nextInt(scanStarts.size())));
      case MODIFY -> {
        int key = chooseKey();
        modifying.put(connection, key);
        yield data.get(key);
      }
    };
  }

  /**
   * Chooses an existing key. Only the LATEST distribution includes inserted keys, because a growing
   * key count would change ZIPFIAN's hot keys.
   */
  private int chooseKey() {
    return chooser.next(latest ? data.readableCount() : data.initialCount());
  }

  @Override
  public @Nullable LoadOperation onSuccess(int connection, CheckedAnswer response) {
    String cursor = response.cursor();
    if (cursor != null) {
      addScanStart(cursor);
    }
    Integer inserted = inserting.remove(connection);
    if (inserted != null) {
      data.acknowledge(inserted);
    }
    Integer read = modifying.remove(connection);
    return read == null
        ? null
        : new LoadOperation.SetIf(data.key(read), data.value(read, random), response.revision());
  }

  @Override
  public void onFailure(int connection, LoadOperation operation) {
    modifying.remove(connection);
    Integer inserted = inserting.remove(connection);
    if (inserted != null) {
      data.release(inserted);
    }
  }

  private void addScanStart(String cursor) {
    if (scanStarts.size() < MAX_SCAN_STARTS) {
      scanStarts.add(cursor);
    } else {
      scanStarts.set(1 + random.nextInt(MAX_SCAN_STARTS - 1), cursor);
    }
  }
}
