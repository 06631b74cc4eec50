package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.text.OneLine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/** Copies and compares the keys of one server, a batch at a time. It only reads the source. */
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

    /** Whether the target may delete keys after they were compared. */
    boolean mayEvict;

    /** Why the source may have keys that were not seen, or newer ones. Any forbids deleting. */
    final Set<String> doubts = new LinkedHashSet<>();

    private final Consumer<Omission> omissions;
    private final LongConsumer progress;

    Pass(Consumer<Omission> omissions, LongConsumer progress) {
      this.omissions = omissions;
      this.progress = progress;
    }

    /** A key that was copied again may have pushed out one that was compared already. */
    boolean mayLackKeys() {
      return mayEvict && repaired > 0;
    }

    private void omit(int database, ByteString key, String reason) {
      omitted++;
      omissions.accept(new Omission(database, shown(key), reason));
    }

    private void advance(int count) {
      keys += count;
      progress.accept(keys);
    }
  }

  /** The source's states at the start and at the end of a walk. */
  record Span(SourceState before, SourceState after) {}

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
  final CopyTarget into;
  final RedisScope scope;
  private final Consumer<String> notes;
  private final RedisSource inspector;

  /** The source when the copy began. */
  final SourceState first;

  /** The source that has named the keys at hand, by a scan or by notifications. */
  private SourceState naming;

  /** Whether the source has turned out to be another one since then. */
  private boolean isReplaced;

  RedisCopy(RedisSource inspector, SourceState first, CopyTarget into, Consumer<String> notes) {
    this.source = inspector.server;
    this.target = into.server();
    this.into = into;
    this.scope = inspector.scope;
    this.notes = notes;
    this.inspector = inspector;
    this.first = first;
    this.naming = first;
  }

  /** Repeats a step on new connections while a server restarts or has no leader. */
  <T> T patiently(Step<T> step) throws CopyException, InterruptedException {
    long firstFailure = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        return step.run();
      } catch (IOException e) {
        disconnect();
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
    for (int database : scope.databasesBelow(into.databases())) {
      if (scan(target, database, keys -> false) < 0) {
        return database;
      }
    }
    return -1;
  }

  /**
   * What the source has beside its keys, and the target lacks.
   *
   * @param loads whether libraries are copied, and not only named
   */
  List<String> missingFeatures(CopiedLibraries libraries, boolean loads)
      throws CopyException, InterruptedException {
    return patiently(() -> {
      List<String> missing =
          new ArrayList<>(libraries.copy(source.in(0), inspector.state(), target.in(0), loads));
      missing.addAll(MissingFeatures.ofServer(source.in(0)));
      return missing;
    });
  }

  void disconnect() {
    source.close();
    target.close();
  }

  Span copyAll(Pass pass) throws CopyException, InterruptedException {
    SourceState before = beginNaming();
    for (int database : patiently(() -> inspector.databases(before))) {
      boolean mayExpireFields = mayExpireFields(before, database);
      scan(
          source,
          database,
          keys -> {
            conclude(database, keys, write(database, keys), mayExpireFields, pass);
            return true;
          });
    }
    return new Span(before, patiently(inspector::state));
  }

  /** Makes these keys what they are in the source, which may not have them any more. */
  void copyChanges(Map<Integer, Set<ByteString>> changes, Pass pass)
      throws CopyException, InterruptedException {
    for (Map.Entry<Integer, Set<ByteString>> keys : changes.entrySet()) {
      for (List<ByteString> batch : batches(List.copyOf(keys.getValue()))) {
        conclude(keys.getKey(), batch, write(keys.getKey(), batch), false, pass);
      }
    }
    if (isReplaced) {
      beginNaming();
    }
  }

  /** Compares all keys of both sides, and copies those that differ again. */
  Span compareAll(Pass pass, boolean prune) throws CopyException, InterruptedException {
    patiently(inspector::awaitMaster).ifPresent(pass.doubts::add);
    SourceState before = beginNaming();
    List<Integer> used = patiently(() -> inspector.databases(before));
    for (int database : used) {
      boolean mayExpireFields = mayExpireFields(before, database);
      long seen =
          scan(
              source,
              database,
              keys -> {
                conclude(database, keys, repair(database, keys, pass), mayExpireFields, pass);
                return true;
              });
      patiently(() -> inspector.doubtOfScan(database, seen, before)).ifPresent(pass.doubts::add);
      pass.mayEvict |= database < into.databases() && patiently(() -> into.mayEvict(database));
    }
    for (int database : scope.databasesBelow(into.databases())) {
      scan(
          target,
          database,
          keys -> {
            // The source may refuse to select a database that it does not use.
            List<ByteString> extra =
                used.contains(database)
                    ? patiently(() -> absent(database, keys, pass, prune))
                    : keys;
            if (prune && !extra.isEmpty() && mayDelete(pass)) {
              pass.deleted += patiently(() -> delete(database, extra));
            } else {
              pass.onlyHere += patiently(() -> lasting(database, extra));
            }
            return true;
          });
    }
    return new Span(before, inspect(pass));
  }

  private SourceState beginNaming() throws CopyException, InterruptedException {
    naming = patiently(inspector::state);
    isReplaced = false;
    return naming;
  }

  /** The source now. Its doubts go to the pass. */
  SourceState inspect(Pass pass) throws CopyException, InterruptedException {
    SourceState now = patiently(inspector::state);
    patiently(() -> inspector.doubt(now)).ifPresent(pass.doubts::add);
    return now;
  }

  /** After a restart or a failover, the target may have the only copy of a key. */
  private boolean mayDelete(Pass pass) throws CopyException, InterruptedException {
    return inspect(pass).continues(first) && pass.doubts.isEmpty();
  }

  private boolean mayExpireFields(SourceState state, int database)
      throws CopyException, InterruptedException {
    return patiently(() -> MissingFeatures.mayExpireFields(source.in(database), state, database));
  }

  /** Counts a batch that is written, and names its keys that do not work here. */
  private void conclude(
      int database,
      List<ByteString> keys,
      Map<ByteString, String> problems,
      boolean mayExpireFields,
      Pass pass)
      throws CopyException, InterruptedException {
    problems.forEach((key, reason) -> pass.omit(database, key, reason));
    if (mayExpireFields) {
      List<ByteString> rest = keys.stream().filter(key -> !problems.containsKey(key)).toList();
      patiently(() -> MissingFeatures.expiringFields(source.in(database), rest))
          .forEach((key, reason) -> pass.omit(database, key, reason));
    }
    pass.advance(keys.size());
  }

  /** Returns why keys still differ. */
  private Map<ByteString, String> repair(int database, List<ByteString> keys, Pass pass)
      throws CopyException, InterruptedException {
    List<ByteString> wrong =
        new ArrayList<>(
            database < into.databases() ? patiently(() -> differing(database, keys)) : keys);
    if (wrong.isEmpty()) {
      return Map.of();
    }
    Map<ByteString, String> problems = new LinkedHashMap<>(write(database, wrong));
    wrong.removeIf(problems::containsKey);
    if (!wrong.isEmpty() && !isReplaced) {
      List<ByteString> still = patiently(() -> differing(database, wrong));
      still.forEach(key -> problems.put(key, "it differs again after each copy"));
      pass.repaired += wrong.size() - still.size();
    }
    return problems;
  }

  private Map<ByteString, String> write(int database, List<ByteString> keys)
      throws CopyException, InterruptedException {
    if (database >= into.databases()) {
      String reason = into.lacksDatabase();
      return keys.stream().distinct().collect(Collectors.toMap(key -> key, _ -> reason));
    }
    return patiently(() -> {
      List<ScannedKey> read = ScannedKey.open(source.in(database), keys);
      // A key that one source has named and the next one lacks was lost, not deleted.
      if (read.stream().anyMatch(ScannedKey::isAbsent) && !inspector.state().continues(naming)) {
        isReplaced = true;
        read = read.stream().filter(key -> !key.isAbsent()).toList();
      }
      return RedisWrites.copy(read, target.in(database), into.maxValueBytes());
    });
  }

  private List<ByteString> differing(int database, List<ByteString> keys)
      throws IOException, CopyException {
    List<ScannedKey> theirs = ScannedKey.open(source.in(database), keys);
    List<ScannedKey> ours = ScannedKey.open(target.in(database), keys);
    List<ByteString> differing = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      if (!theirs.get(i).matches(ours.get(i))) {
        differing.add(keys.get(i));
      }
    }
    return differing;
  }

  private List<ByteString> absent(int database, List<ByteString> keys, Pass pass, boolean prune)
      throws IOException, CopyException {
    List<Reply> types = source.in(database).each("TYPE", keys);
    List<ByteString> absent = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      String type = RedisReplies.text(types.get(i));
      if (type.equals("none")) {
        absent.add(keys.get(i));
      } else if (prune && types.get(i) instanceof Reply.Failure && pass.doubts.isEmpty()) {
        pass.doubts.add(
            "The source does not tell whether it has %s in database %d (%s). Use a user who may read all keys, or --prefix."
                .formatted(shown(keys.get(i)), database, type));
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
    for (Reply reply : target.in(database).each("DEL", keys)) {
      deleted += RedisReplies.integer(reply);
    }
    return deleted;
  }

  private static String shown(ByteString key) {
    return OneLine.ofBytes(
        key.substring(0, Math.min(key.size(), MAX_SHOWN_KEY_BYTES)).toByteArray());
  }

  /** Returns how many keys the server has shown; -1 if the visitor has ended the scan. */
  private long scan(RedisEndpoint server, int database, Visitor visitor)
      throws CopyException, InterruptedException {
    long seen = 0;
    String cursor = CopiedType.START;
    do {
      Object[] scan = {"SCAN", cursor, "MATCH", scope.pattern(), "COUNT", BATCH_KEYS};
      Reply page = patiently(() -> server.in(database).call(scan));
      List<ByteString> all = RedisReplies.strings(RedisReplies.item(page, 1));
      seen += all.size();
      List<ByteString> keys =
          all.stream()
              .filter(key -> database >= CommandContext.DATABASES || scope.has(database, key))
              .toList();
      for (List<ByteString> batch : batches(keys)) {
        if (!visitor.visit(batch)) {
          return -1;
        }
      }
      cursor = RedisReplies.text(RedisReplies.item(page, 0));
    } while (!cursor.equals(CopiedType.START));
    return seen;
  }

  private static List<List<ByteString>> batches(List<ByteString> keys) {
    return keys.stream().gather(Gatherers.windowFixed(BATCH_KEYS)).toList();
  }
}
