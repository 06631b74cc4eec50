package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.rdb.RdbFileWriter;
import dev.flotilla.redis.rdb.RdbValueWriter;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.text.TextFile;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys of the Redis port as an RDB file. The format counts a collection's elements
 * first, so each is read to its end before it is written, a large one into a temporary file.
 */
final class RdbExport implements ExportListing.Visitor {
  private static final int MAX_NAMED_OTHERS = 1_000;
  private static final int CHECK_EVERY = 1_000;

  /**
   * A collection that changes is read again, until it was read so often or with so many elements.
   */
  private static final int MAX_READS = 10;

  private static final long MAX_WASTED_ELEMENTS = 100_000;

  private final Function<KvRequest, KvAnswer> cluster;
  private final PrintStream out;
  private final Path scratchFolder;
  private final Consumer<String> problems;
  private final RdbFileWriter file;
  private long keys;
  private long others;
  private long inexact;

  /**
   * @param problems gets a line for each key that is left out, or is not of one instant
   */
  RdbExport(
      Function<KvRequest, KvAnswer> cluster,
      PrintStream out,
      Path scratchFolder,
      Consumer<String> problems) {
    this.cluster = cluster;
    this.out = out;
    this.scratchFolder = scratchFolder;
    this.problems = problems;
    this.file = new RdbFileWriter(out);
  }

  /** The keys that were named because they are missing, or are not of one instant. */
  long inexact() {
    return inexact;
  }

  @Override
  public boolean needsRead(StoredKey key) {
    return !key.type().equals("string") && RedisKeys.databaseOf(ExportListing.nameOf(key)) >= 0;
  }

  @Override
  public void visit(StoredKey key, @Nullable KvAnswer read) {
    ByteString stored = ExportListing.nameOf(key);
    if (stored.equals(StoredLibraries.KEY)) {
      writeLibraries();
    } else if (RedisKeys.databaseOf(stored) < 0) {
      leaveOut(stored);
    } else if (read != null) {
      write(stored, read);
    } else if (key.value().isEmpty()) {
      // A scan omits large values. They are not read ahead, because each takes memory.
      write(stored, cluster.apply(CollectionReader.request(stored)));
    } else {
      try (RdbValueWriter value = new RdbValueWriter(KeyType.STRING, RdbImport.LIMITS, null)) {
        value.add(new Element.Value(ByteString.copyFrom(key.value().orElseThrow())));
        write(stored, key.expiresAt().map(Instant::toEpochMilli).orElse(0L), value, null);
      }
    }
  }

  private void writeLibraries() {
    try {
      new StoredLibraries(cluster).sources().forEach(file::library);
    } catch (DumpException e) {
      name("not exported", StoredLibraries.KEY, String.valueOf(e.getMessage()));
    }
  }

  private void leaveOut(ByteString stored) {
    boolean isThePortsOwn =
        stored.startsWith(RedisKeys.ROOT) && !RedisKeys.ALL_DATABASES.contains(stored);
    if (!isThePortsOwn && ++others <= MAX_NAMED_OTHERS) {
      problems.accept("left out: " + OneLine.ofBytes(stored.toByteArray()));
    }
  }

  /**
   * @param begun the answer to {@link CollectionReader#request}
   */
  void write(ByteString stored, KvAnswer begun) {
    try {
      long wasted = 0;
      for (int reads = 1; reads <= MAX_READS; reads++) {
        KvAnswer answer = reads == 1 ? begun : cluster.apply(CollectionReader.request(stored));
        boolean isLast = reads == MAX_READS || wasted > MAX_WASTED_ELEMENTS;
        OptionalLong dropped =
            CollectionReader.open(cluster, stored, answer)
                .map(reader -> read(stored, reader, isLast))
                .orElse(OptionalLong.empty());
        if (dropped.isEmpty()) {
          return;
        }
        wasted += dropped.getAsLong();
      }
    } catch (DumpException e) {
      if (e.isOfCluster()) {
        throw failed("The key %s cannot be read: %s.", stored, e.getMessage(), e);
      }
      name("not exported", stored, String.valueOf(e.getMessage()));
    } catch (UncheckedIOException e) {
      throw failed(
          "The key %s needs a temporary file, which cannot be written: %s.",
          stored, scratchFolder + ": " + TextFile.why(Objects.requireNonNull(e.getCause())), e);
    }
  }

  private static CommandFailure failed(
      String sentence, ByteString stored, @Nullable String why, Exception cause) {
    return CommandFailure.failed(
        sentence.formatted(Refusals.printable(stored), why), "The export is incomplete.", cause);
  }

  /** If the key is to be read again, it returns how many elements were read in vain. */
  private OptionalLong read(ByteString stored, CollectionReader reader, boolean isLast) {
    try (RdbValueWriter value =
        new RdbValueWriter(reader.type(), RdbImport.LIMITS, this::scratch)) {
      do {
        reader.next().forEach(value::add);
        if (reader.hasChanged() && !isLast) {
          return OptionalLong.of(value.count());
        }
      } while (reader.hasMore());
      String problem = value.problem();
      // One repeated member makes Redis refuse the whole file.
      if (problem != null || reader.wasReplaced()) {
        name(
            "not exported", stored, problem == null ? "it was replaced during each read" : problem);
        return OptionalLong.empty();
      }
      if (reader.hasChanged()) {
        name("not of one instant", stored, "it changed during each read");
      }
      if (value.count() > 0 || reader.type().hasHeader()) {
        write(stored, reader.expiresAtMillis(), value, reader.header());
        ExportListing.checkOutput(out, keys);
      }
      return OptionalLong.empty();
    }
  }

  private void name(String verdict, ByteString stored, String reason) {
    inexact++;
    problems.accept("%s: %s: %s".formatted(verdict, OneLine.ofBytes(stored.toByteArray()), reason));
  }

  private void write(
      ByteString stored,
      long expiresAtMillis,
      RdbValueWriter value,
      @Nullable CollectionHeader header) {
    int database = RedisKeys.databaseOf(stored);
    ByteString name = stored.substring(RedisKeys.prefix(database).size());
    file.key(database, name, expiresAtMillis, value, header);
    if (value.hasDisputedSize()) {
      problems.accept(
          "warning: the stream %s has a value of exactly 16,378 or 2,097,146 bytes. Redis 7.0 loads the file, but Redis 8.8 and Valkey 9.1 cannot. For them, use export --redis."
              .formatted(OneLine.ofBytes(stored.toByteArray())));
    }
    if (++keys % CHECK_EVERY == 0) {
      ExportListing.checkOutput(out, keys);
    }
  }

  /** Only its owner can read it, and it has no name once it is open. */
  private SeekableByteChannel scratch() {
    try {
      return Files.newByteChannel(
          Files.createTempFile(scratchFolder, "flotilla-export", null),
          StandardOpenOption.READ,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the number of keys. */
  long finish() {
    file.finish();
    ExportListing.checkOutput(out, keys);
    if (others > 0) {
      problems.accept(
          "warning: %,d keys are left out, because they are not below redis/0/ to redis/15/. Export them as JSON lines."
              .formatted(others));
    }
    return keys;
  }
}
