package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Overwrites a fixed set of keys in turn with unique values, and records what was acknowledged. An
 * overwrite would hide a lost write, so each key is read and checked first.
 */
final class AcknowledgedWrites<C> implements SoakWorkload<C> {
  private static final String PADDING = "x".repeat(100);

  interface Writer<C> {
    /** Returns only if the write was acknowledged. */
    void write(C connection, String key, String value) throws IOException;
  }

  interface Reader<C> {
    Optional<String> read(C connection, String key) throws IOException;
  }

  private final String prefix;
  private final int keys;
  private final Writer<C> writer;
  private final Reader<C> reader;
  private final Map<String, String> expected = new HashMap<>();

  /** The values of failed writes, which may take effect at any later time, but only once. */
  private final Set<String> inDoubt = new HashSet<>();

  private long writes;

  AcknowledgedWrites(String prefix, int keys, Writer<C> writer, Reader<C> reader) {
    this.prefix = prefix;
    this.keys = keys;
    this.writer = writer;
    this.reader = reader;
  }

  @Override
  public void step(C connection) throws IOException {
    String key = prefix + writes % keys;
    check(connection, key);
    String value = key + "-" + writes++ + "-" + PADDING;
    inDoubt.add(value);
    writer.write(connection, key, value);
    inDoubt.remove(value);
    expected.put(key, value);
  }

  @Override
  public void verify(C connection) throws IOException {
    for (int key = 0; key < keys; key++) {
      check(connection, prefix + key);
    }
  }

  private void check(C connection, String key) throws IOException {
    String found = reader.read(connection, key).orElse(null);
    if (found != null && found.startsWith(key + "-") && inDoubt.remove(found)) {
      expected.put(key, found);
    }
    assertThat(found).as("the last acknowledged write of %s", key).isEqualTo(expected.get(key));
  }
}
