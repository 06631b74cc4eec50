package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/** Copies and compares the keys of a Redis, a batch at a time. It only reads the source. */
final class RedisCopy {
  private static final int BATCH_KEYS = 200;
  private static final int MAX_SHOWN_KEY_BYTES = 4 << 10;
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(5);
  private static final Duration PAUSE = Duration.ofMillis(250);

  /** A key that is not here as it is in the source. */
  record Omission(int database, String key, String reason) {}

  /** What one walk over the keys has found. */
  static final class Pass {
    long keys;
    long omitted;
    long repaired;
    long onlyHere;
    long deleted;

    private final Consumer<Omission> omissions;
    private final LongConsumer progress;

    Pass(Consumer<Omission> omissions, LongConsumer progress) {
      this.omissions = omissions;
      this.progress = progress;
    }

    private void omit(int database, ByteString key, String reason) {
      omitted++;
      byte[] start = key.substring(0, Math.min(key.size(), MAX_SHOWN_KEY_BYTES)).toByteArray();
      String shown =
          OneLine.of(OneLine.utf8(start).orElse(null), Base64.getEncoder().encodeToString(start));
      omissions.accept(new Omission(database, shown, reason));
    }

    private void advance(int count) {
      keys += count;
      progress.accept(keys);
    }
  }

  /** Work that is safe to repeat from its start. */
  interface Step<T> {
    T run() throws IOException, CopyException, InterruptedException;
  }

  private interface Visitor {
    /** Returns whether the scan goes on. */
    boolean visit(List<ByteString> keys) throws CopyException, InterruptedException;
  }

  private final RedisEndpoint source;
  private final RedisEndpoint target;
  private final RedisScope scope;
  private final int maxValueBytes;
  private final Consumer<String> notes;

  RedisCopy(
      RedisEndpoint source,
      RedisEndpoint target,
      RedisScope scope,
      int maxValueBytes,
      Consumer<String> notes) {
    this.source = source;
    this.target = target;
    this.scope = scope;
    this.maxValueBytes = maxValueBytes;
    this.notes = notes;
  }

  /** Repeats a step on new connections while a server restarts or has no leader. */
  <T> T patiently(Step<T> step) throws CopyException, InterruptedException {
    long firstFailure = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        return step.run();
      } catch (IOException e) {
        source.close();
        target.close();
        if (attempt == 1) {
          firstFailure = System.nanoTime();
          notes.accept(
              "%s; trying again for up to %d minutes"
                  .formatted(e.getMessage(), MAX_OUTAGE.toMinutes()));
        } else if (System.nanoTime() - firstFailure > MAX_OUTAGE.toNanos()) {
          throw new CopyException(String.valueOf(e.getMessage()), e);
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  /** The first database in which the target has a key of the scope, or -1. */
  int usedDatabase() throws CopyException, InterruptedException {
    for (int database : scope.targetDatabases()) {
      if (!scan(target, database, keys -> false)) {
        return database;
      }
    }
    return -1;
  }

  void copyAll(Pass pass) throws CopyException, InterruptedException {
    for (int database : sourceDatabases()) {
      scan(
          source,
          database,
          keys -> {
            copy(database, keys, pass);
            return true;
          });
    }
  }

  /** Makes these keys what they are in the source, which may not have them any more. */
  void copy(int database, Collection<ByteString> keys, Pass pass)
      throws CopyException, InterruptedException {
    for (List<ByteString> batch : batches(List.copyOf(keys))) {
      write(database, batch).forEach((key, reason) -> pass.omit(database, key, reason));
      pass.advance(batch.size());
    }
  }

  /** Compares all keys of both sides, and copies those that differ again. */
  void compareAll(Pass pass, boolean prune) throws CopyException, InterruptedException {
    List<Integer> used = sourceDatabases();
    for (int database : used) {
      scan(
          source,
          database,
          keys -> {
            repair(database, keys, pass);
            return true;
          });
    }
    for (int database : scope.targetDatabases()) {
      scan(
          target,
          database,
          keys -> {
            // The source may refuse to select a database that it does not use.
            List<ByteString> extra =
                used.contains(database) ? patiently(() -> absent(database, keys)) : keys;
            if (prune) {
              pass.deleted += patiently(() -> delete(database, extra));
            } else {
              pass.onlyHere += patiently(() -> lasting(database, extra));
            }
            return true;
          });
    }
  }

  private void repair(int database, List<ByteString> keys, Pass pass)
      throws CopyException, InterruptedException {
    List<ByteString> wrong =
        new ArrayList<>(
            database < CommandContext.DATABASES
                ? patiently(() -> differing(database, keys))
                : keys);
    if (!wrong.isEmpty()) {
      Map<ByteString, String> problems = write(database, wrong);
      problems.forEach((key, reason) -> pass.omit(database, key, reason));
      wrong.removeIf(problems::containsKey);
    }
    if (!wrong.isEmpty()) {
      List<ByteString> still = patiently(() -> differing(database, wrong));
      still.forEach(key -> pass.omit(database, key, "it differs again after each copy"));
      pass.repaired += wrong.size() - still.size();
    }
    pass.advance(keys.size());
  }

  private Map<ByteString, String> write(int database, List<ByteString> keys)
      throws CopyException, InterruptedException {
    if (database >= CommandContext.DATABASES) {
      String reason = "this cluster has the databases 0 to " + (CommandContext.DATABASES - 1);
      return keys.stream().distinct().collect(Collectors.toMap(key -> key, _ -> reason));
    }
    return patiently(() ->
        RedisWrites.copy(
            ScannedKey.open(source.in(database), keys), target.in(database), maxValueBytes));
  }

  private List<ByteString> differing(int database, List<ByteString> keys)
      throws IOException, CopyException {
    List<ScannedKey> theirs = ScannedKey.open(source.in(database), keys);
    List<ScannedKey> ours = ScannedKey.open(target.in(database), keys);
    List<ByteString> differing = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      if (theirs.get(i).hasConsumerGroups() || !theirs.get(i).matches(ours.get(i))) {
        differing.add(keys.get(i));
      }
    }
    return differing;
  }

  private List<ByteString> absent(int database, List<ByteString> keys)
      throws IOException, CopyException {
    List<Reply> replies = source.in(database).pipeline(each("EXISTS", keys));
    List<ByteString> absent = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      if (replies.get(i).equals(Reply.ZERO)) {
        absent.add(keys.get(i));
      }
    }
    return absent;
  }

  private long lasting(int database, List<ByteString> keys) throws IOException, CopyException {
    return ScannedKey.open(target.in(database), keys).stream()
        .filter(key -> !key.isGoneOrAboutTo())
        .count();
  }

  private long delete(int database, List<ByteString> keys) throws IOException, CopyException {
    long deleted = 0;
    for (Reply reply : target.in(database).pipeline(each("DEL", keys))) {
      deleted += RedisReplies.integer(reply);
    }
    return deleted;
  }

  private static List<List<ByteString>> each(String name, List<ByteString> keys) {
    return keys.stream().map(key -> command(name, key)).toList();
  }

  private List<Integer> sourceDatabases() throws CopyException, InterruptedException {
    return patiently(source::info).keySet().stream()
        .filter(field -> field.matches("db\\d{1,9}"))
        .map(field -> Integer.valueOf(field.substring(2)))
        .filter(scope::has)
        .sorted()
        .toList();
  }

  /** Returns false if the visitor has ended it. */
  private boolean scan(RedisEndpoint server, int database, Visitor visitor)
      throws CopyException, InterruptedException {
    String cursor = CopiedType.START;
    do {
      Object[] scan = {"SCAN", cursor, "MATCH", scope.pattern(), "COUNT", BATCH_KEYS};
      Reply page = patiently(() -> server.in(database).call(scan));
      List<ByteString> keys =
          RedisReplies.strings(RedisReplies.item(page, 1)).stream()
              .filter(key -> database >= CommandContext.DATABASES || scope.has(database, key))
              .toList();
      for (List<ByteString> batch : batches(keys)) {
        if (!visitor.visit(batch)) {
          return false;
        }
      }
      cursor = RedisReplies.text(RedisReplies.item(page, 0));
    } while (!cursor.equals(CopiedType.START));
    return true;
  }

  private static List<List<ByteString>> batches(List<ByteString> keys) {
    return keys.stream().gather(Gatherers.windowFixed(BATCH_KEYS)).toList();
  }
}
