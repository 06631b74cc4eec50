package dev.flotilla.bench.beyond;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.common.slot.Slots;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The data set of the larger-than-memory benchmark. Every slot has the same number of keys, with
 * nine strings for each hash. Each key holds 1 KiB of incompressible random bytes.
 */
final class PerSlotDataset {
  static final int VALUE_BYTES = 1_024;
  static final int FIELDS = 4;
  static final int FIELD_BYTES = VALUE_BYTES / FIELDS;

  private static final int STRINGS_PER_HASH = 9;
  private static final int HASHES_PER_BATCH = 32;
  private static final int LOADERS = 6;
  private static final int MAX_ATTEMPTS = 20;
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /**
   * A hash tag for each slot. The tags keep each batch of the initial load in one slot, which
   * avoids two-phase commit.
   */
  private final String[] tags = new String[Slots.COUNT];

  private final int hashesPerSlot;

  /** Creates a data set whose values total at least the given size. */
  PerSlotDataset(long bytes) {
    hashesPerSlot = (int) Math.ceilDiv(bytes, (1L + STRINGS_PER_HASH) * VALUE_BYTES * Slots.COUNT);
    int missing = tags.length;
    for (int number = 0; missing > 0; number++) {
      String tag = "{" + number + "}";
      int slot = Slots.of(tag.getBytes(ISO_8859_1));
      if (tags[slot] == null) {
        tags[slot] = tag;
        missing--;
      }
    }
  }

  long keys() {
    return (1L + STRINGS_PER_HASH) * hashesPerSlot * Slots.COUNT;
  }

  String randomStringKey(SplittableRandom random) {
    return stringKey(random.nextInt(Slots.COUNT), random.nextInt(STRINGS_PER_HASH * hashesPerSlot));
  }

  String randomHashKey(SplittableRandom random) {
    return hashKey(random.nextInt(Slots.COUNT), random.nextInt(hashesPerSlot));
  }

  private String stringKey(int slot, int number) {
    return tags[slot] + "string:" + number;
  }

  private String hashKey(int slot, int number) {
    return tags[slot] + "hash:" + number;
  }

  static String field(int number) {
    return "f" + number;
  }

  /** Returns random bytes as an ISO-8859-1 string. */
  static String value(SplittableRandom random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return new String(bytes, ISO_8859_1);
  }

  /** Returns a read that checks only the value's length: the expected prefix is empty. */
  LoadOperation get(SplittableRandom random) {
    return new LoadOperation.Get(
        randomStringKey(random).getBytes(ISO_8859_1), new byte[0], VALUE_BYTES);
  }

  LoadOperation set(SplittableRandom random) {
    return new LoadOperation.Set(
        randomStringKey(random).getBytes(ISO_8859_1),
        value(random, VALUE_BYTES).getBytes(ISO_8859_1));
  }

  /**
   * Writes all keys to the server at this port, slot by slot, and returns the measured throughput.
   */
  Reading load(int port) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    AtomicInteger next = new AtomicInteger();
    Callable<Boolean> loader =
        () -> {
          try (RespConnection connection = new RespConnection(port)) {
            for (int slot = next.getAndIncrement();
                slot < Slots.COUNT;
                slot = next.getAndIncrement()) {
              SplittableRandom random = new SplittableRandom(slot);
              for (int from = 0; from < hashesPerSlot; from += HASHES_PER_BATCH) {
                write(connection, batch(slot, from, random));
              }
            }
            return true;
          } finally {
            next.set(Slots.COUNT); // A failure stops the other loaders too.
          }
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(LOADERS)) {
      for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(LOADERS, loader))) {
        done.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("the keys could not be loaded: " + e.getCause(), e);
    }
    return Reading.of(keys(), startNanos, 0);
  }

  /**
   * Returns the commands of one batch. They form a transaction, because Kvrocks, which the
   * benchmark loads for comparison, would sync each command of a pipeline without MULTI separately.
   */
  private List<List<String>> batch(int slot, int firstHash, SplittableRandom random) {
    List<String> mset = new ArrayList<>(List.of("MSET"));
    List<List<String>> commands = new ArrayList<>(List.of(List.of("MULTI"), mset));
    for (int hash = firstHash;
        hash < Math.min(hashesPerSlot, firstHash + HASHES_PER_BATCH);
        hash++) {
      for (int i = 0; i < STRINGS_PER_HASH; i++) {
        Collections.addAll(
            mset, stringKey(slot, hash * STRINGS_PER_HASH + i), value(random, VALUE_BYTES));
      }
      List<String> hset = new ArrayList<>(List.of("HSET", hashKey(slot, hash)));
      for (int i = 0; i < FIELDS; i++) {
        Collections.addAll(hset, field(i), value(random, FIELD_BYTES));
      }
      commands.add(hset);
    }
    commands.add(List.of("EXEC"));
    return commands;
  }

  private static void write(RespConnection connection, List<List<String>> batch)
      throws IOException, InterruptedException {
    String reply = "";
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      connection.sendAll(batch);
      for (var _ : batch) {
        reply = connection.readReply();
      }
      if (reply.matches("OK[ 0-9]+")) {
        return;
      }
      Thread.sleep(RETRY_DELAY);
    }
    throw new IOException("a batch was refused: " + reply);
  }
}
