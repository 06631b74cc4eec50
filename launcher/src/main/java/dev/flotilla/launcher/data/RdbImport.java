package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Request;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.rdb.RdbException;
import dev.flotilla.redis.rdb.RdbFileReader;
import dev.flotilla.redis.rdb.RdbFileReader.Content;
import dev.flotilla.redis.rdb.RdbLimits;
import dev.flotilla.redis.rdb.RdbValue;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Imports an RDB file. Small keys go in batches. A large collection is written alone, piece by
 * piece, and is deleted again if it cannot be finished.
 */
final class RdbImport {
  /** No cluster takes larger values. A consumer group may have a third of the heap. */
  static final RdbLimits LIMITS =
      new RdbLimits(ValueInput.MAX_BYTES, Runtime.getRuntime().maxMemory() / 3);

  /** What an element takes on the heap beside its bytes, about. */
  private static final int HEAP_BYTES = 128;

  /** So much of a collection is read before it is written. More makes sorting worth more. */
  private static final long RUN_BYTES = 4 << 20;

  private static final long SORTED_RUN_BYTES = 56 << 20;

  private static final int MAX_NAMED_MODULES = 100;
  private static final Pattern LIBRARY_NAME = Pattern.compile("(?i)name=(\\w{1,100})");

  /**
   * Numbers of keys, and of libraries of functions.
   *
   * @param kept skipped because they exist
   * @param notImported keys and libraries that were named, because they did not come or not whole
   */
  record Counts(long written, long kept, long expired, long libraries, long notImported) {}

  private final ImportTarget cluster;
  private final LongSupplier clockMillis;
  private final Consumer<String> problems;
  private final ImportBatches<RdbFileReader.Key> batches;
  private final Set<String> modules = new HashSet<>();
  private RdbFileReader.@Nullable Key reading;
  private @Nullable OpenValue unfinished;
  private long written;
  private long kept;
  private long expired;
  private long libraries;
  private long notImported;

  /**
   * @param problems gets a line for each thing that does not come
   */
  RdbImport(ImportTarget cluster, LongSupplier clockMillis, Consumer<String> problems) {
    this.cluster = cluster;
    this.clockMillis = clockMillis;
    this.problems = problems;
    this.batches = new ImportBatches<>(cluster, (key, failure, _) -> failed(key, failure));
  }

  /**
   * @throws CommandFailure when the file is damaged, or the cluster fails
   */
  Counts read(ImportSource source) {
    if (source.isRepeatable()) {
      try {
        check(source.content());
      } catch (RdbException e) {
        throw damaged(
            e, "Nothing was written. With --partial, the keys before that place are written.");
      }
    }
    try {
      write(source.content());
    } catch (RdbException e) {
      String rest = unfinished == null ? "" : unfinished.abandon();
      batches.flush();
      throw damaged(
          e,
          "%,d keys were written. No checksum has confirmed them.%s"
              .formatted(written + batches.written(), rest));
    }
    return new Counts(
        written + batches.written(), kept + batches.kept(), expired, libraries, notImported);
  }

  private CommandFailure damaged(RdbException e, String advice) {
    String key = reading == null ? "" : ", in the key " + describe(reading);
    return CommandFailure.failed(
        "The RDB file cannot be imported: %s%s.".formatted(e.getMessage(), key), advice, e);
  }

  private void check(InputStream in) {
    RdbFileReader file = new RdbFileReader(in, LIMITS, clockMillis.getAsLong());
    for (Content next = file.next(); next != null; next = file.next()) {
      if (next instanceof RdbFileReader.Key key) {
        value(file, key, _ -> {});
      }
    }
  }

  private RdbValue value(RdbFileReader file, RdbFileReader.Key key, Consumer<Element> receiver) {
    reading = key;
    RdbValue value = file.value(receiver);
    reading = null;
    return value;
  }

  private void write(InputStream in) {
    RdbFileReader file = new RdbFileReader(in, LIMITS, clockMillis.getAsLong());
    for (Content next = file.next(); next != null; next = file.next()) {
      switch (next) {
        case RdbFileReader.Key key -> add(file, key);
        case RdbFileReader.Library library -> add(library.source());
        case RdbFileReader.ModuleData(String type) -> {
          if (modules.size() < MAX_NAMED_MODULES && modules.add(type)) {
            problems.accept(
                "warning: what the module of the type %s keeps beside keys, such as search indexes, is not imported"
                    .formatted(type));
          }
        }
      }
    }
    batches.flush();
    if (file.lacksChecksum()) {
      problems.accept("warning: the file was saved without a checksum, so damage may not show");
    }
  }

  private void add(ByteString librarySource) {
    String problem = "functions need flotilla upgrade finalize";
    try {
      if (cluster.level().getAsInt() >= Levels.V0_5) {
        libraries +=
            new StoredLibraries(cluster::call).load(librarySource, cluster.keepsExisting()) ? 1 : 0;
        return;
      }
    } catch (DumpException e) {
      problem = OneLine.printable(String.valueOf(e.getMessage()));
    }
    notImported++;
    Matcher name = LIBRARY_NAME.matcher(librarySource.toStringUtf8());
    problems.accept(
        "not imported: the library %s: %s"
            .formatted(name.find() ? name.group(1) : "without a name", problem));
  }

  private void add(RdbFileReader file, RdbFileReader.Key key) {
    String obstacle = obstacle(key);
    if (hasExpired(key) || obstacle != null) {
      value(file, key, _ -> {});
      if (obstacle == null || hasExpired(key)) {
        expired++;
      } else {
        omit(key, obstacle);
      }
      return;
    }
    OpenValue pieces = new OpenValue(key);
    unfinished = pieces;
    pieces.finish(value(file, key, pieces::add));
    unfinished = null;
  }

  private static @Nullable String obstacle(RdbFileReader.Key key) {
    if (key.database() >= CommandContext.DATABASES) {
      return "this cluster has the databases 0 to " + (CommandContext.DATABASES - 1);
    }
    int most = RedisKeys.MAX_KEY_BYTES - RedisKeys.prefix((int) key.database()).size();
    return key.name().size() > most ? "its name has more than %,d bytes".formatted(most) : null;
  }

  private boolean hasExpired(RdbFileReader.Key key) {
    return key.expiresAtMillis().isPresent()
        && key.expiresAtMillis().getAsLong() <= clockMillis.getAsLong();
  }

  private void failed(RdbFileReader.Key key, ImportBatches.Failure failure) {
    if (!failure.isTooLarge()) {
      throw stopped(key, failure.text(), "");
    }
    omit(key, failure.reason());
  }

  private CommandFailure stopped(RdbFileReader.Key key, String outcome, String rest) {
    return CommandFailure.failed(
        "The key %s %s.".formatted(describe(key), outcome),
        "At least %,d keys were written. The same command may run again.%s"
            .formatted(written + batches.written(), rest));
  }

  private void omit(RdbFileReader.Key key, String reason) {
    notImported++;
    problems.accept("not imported: %s: %s".formatted(describe(key), reason));
  }

  private static String describe(RdbFileReader.Key key) {
    return "%s in database %d".formatted(OneLine.ofBytes(key.name().toByteArray()), key.database());
  }

  /** The value that is being read. It joins a batch if one request can write it. */
  private final class OpenValue {
    private final RdbFileReader.Key key;
    private final ByteString stored;
    private final List<Element> run = new ArrayList<>();
    private long runBytes;
    private @Nullable CollectionWriter writer;

    /** Counts or names the key, whose further elements are dropped. */
    private @Nullable Runnable verdict;

    OpenValue(RdbFileReader.Key key) {
      this.key = key;
      this.stored = RedisKeys.of((int) key.database(), key.name());
    }

    void add(Element element) {
      long held = runBytes + element.bytes() + (long) HEAP_BYTES * run.size();
      if (!run.isEmpty() && held > (key.type().isByHash() ? SORTED_RUN_BYTES : RUN_BYTES)) {
        append(null);
      }
      run.add(element);
      runBytes += element.bytes();
    }

    void finish(RdbValue value) {
      String problem = value.problem();
      if (problem != null) {
        giveUp(problem);
      } else if (value.isEmpty()) {
        expired++;
        return;
      } else if (writer != null || !joinsBatch(value.header())) {
        append(value.header());
        written += verdict == null ? 1 : 0;
      }
      if (verdict != null) {
        verdict.run();
      } else if (value.hasExpiringFields()) {
        omit(key, "its fields are imported, but here none of them expires");
      }
    }

    private boolean joinsBatch(@Nullable CollectionHeader header) {
      // The public client is the fastest way, but it does not tell that a value is too large.
      if (key.type() == KeyType.STRING && runBytes <= KvRequest.INLINE_BYTES) {
        byte[] value = ((Element.Value) run.getFirst()).value().toByteArray();
        Request.Put put = Request.put(stored.toByteArray(), value);
        if (key.expiresAtMillis().isPresent()) {
          put = put.expireAt(Instant.ofEpochMilli(key.expiresAtMillis().getAsLong()));
        }
        batches.add(key, stored, put, runBytes);
        return true;
      }
      try {
        Optional<KvRequest> whole = newWriter().whole(run, header, 0);
        whole.ifPresent(write -> batches.add(key, stored, write, ImportBatches.bytesOf(run)));
        return whole.isPresent();
      } catch (DumpException e) {
        giveUp(String.valueOf(e.getMessage()));
        return true;
      }
    }

    private CollectionWriter newWriter() {
      return cluster.writer(stored, key.type(), key.expiresAtMillis().orElse(0));
    }

    private void append(@Nullable CollectionHeader header) {
      if (writer == null) {
        batches.flush();
        writer = newWriter();
      }
      try {
        if (verdict == null && !writer.append(run, header)) {
          refused(writer);
        }
      } catch (DumpException e) {
        if (e.isOfCluster()) {
          throw stopped(key, "was not imported: " + e.getMessage(), abandon());
        }
        giveUp(String.valueOf(e.getMessage()));
      }
      run.clear();
      runBytes = 0;
    }

    private void refused(CollectionWriter begun) {
      if (!begun.hasBegun()) {
        verdict = () -> kept++;
      } else if (hasExpired(key)) {
        verdict = () -> expired++;
      } else {
        throw stopped(key, "has changed during its import", abandon());
      }
    }

    private void giveUp(String reason) {
      if (verdict == null) {
        String rest = abandon();
        verdict = () -> omit(key, rest.isEmpty() ? reason : reason + "." + rest);
      }
    }

    /** Takes back what is written. Returns a sentence after a blank if that has failed. */
    String abandon() {
      return writer == null || writer.discard()
          ? ""
          : " The key %s may lack elements; delete it.".formatted(describe(key));
    }
  }
}
