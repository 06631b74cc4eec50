package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Simulated Redis clients that check the expiry of hash fields. Each field is written only once, so
 * a field that a reply has shown to be expired must never reappear. The clients keep moving on to
 * new hashes, and never read the old ones again.
 */
final class FieldExpiryClients {
  private static final int MAX_IN_FLIGHT = 6;
  private static final int FIELDS_PER_HASH = 60;
  private static final int MAX_TTL_MILLIS = 400;
  private static final long NEVER = Long.MAX_VALUE;
  private static final Pattern EXEC_REPLY = Pattern.compile(".*?(\\w+), (\\d+), \\[([^\\]]*)]]");

  private static final class Field {
    final String name;
    long deadlineMillis;

    // The times at which a reply first showed the field as written, and as expired.
    long writtenNanos = NEVER;
    long expiredNanos = NEVER;

    Field(String name, long deadlineMillis) {
      this.name = name;
      this.deadlineMillis = deadlineMillis;
    }
  }

  /**
   * A hash and all fields written to it.
   *
   * @param mayPersist whether clients may remove a field's TTL; if false, the key must expire with
   *     its last field
   */
  private record Hash(String key, boolean mayPersist, List<Field> fields) {}

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final List<Hash> hashes = new ArrayList<>();
  private int inFlight;

  FieldExpiryClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  Stream<String> keys() {
    return hashes.stream().map(Hash::key);
  }

  /** Starts one random operation, unless too many are in flight. */
  void begin() {
    ports.forEach(SimulatedRedisPort::startReclaimingExpiredFields);
    if (inFlight >= MAX_IN_FLIGHT) {
      return;
    }
    if (hashes.isEmpty() || hashes.getLast().fields.size() >= FIELDS_PER_HASH) {
      hashes.add(new Hash("expiring:" + hashes.size(), hashes.size() % 2 == 1, new ArrayList<>()));
      write(hashes.getLast());
    }
    Hash hash = hashes.get(Math.max(0, hashes.size() - 1 - random.nextInt(3) / 2));
    Field field = hash.fields.get(random.nextInt(hash.fields.size()));
    long began = now();
    switch (random.nextInt(10)) {
      case 0, 1 -> write(hashes.getLast());
      case 2, 3 -> extendTtl(hash, field);
      case 4 ->
          send(
              _ -> {},
              random.nextBoolean() ? "PERSIST " + hash.key : "EXPIRE " + hash.key + " 100000000");
      case 5 ->
          send(
              reply -> observe(field, reply.equals("1"), began),
              "HEXISTS " + hash.key + " " + field.name);
      case 6 -> send(reply -> observeAll(hash, namesIn(reply), began), "HKEYS " + hash.key);
      case 7 -> readCopy(hash);
      default ->
          send(
              reply -> observeAll(hash, checkCounts(reply), began),
              "MULTI",
              "EXISTS " + hash.key,
              "HLEN " + hash.key,
              "HGETALL " + hash.key,
              "EXEC");
    }
  }

  private void write(Hash hash) {
    long deadline = HostClock.wallMillisAt(now()) + random.nextInt(MAX_TTL_MILLIS);
    List<Field> added =
        IntStream.range(0, random.nextInt(1, 12))
            .mapToObj(i -> new Field(hash.key + "/" + (hash.fields.size() + i), deadline))
            .toList();
    hash.fields.addAll(added);
    // The simulated connection expands "~" to a long value, so that a few fields fill a page of the
    // B+tree that stores the hash.
    String pairs =
        added.stream().map(field -> " " + field.name + " ~").collect(Collectors.joining());
    send(
        _ -> added.forEach(field -> field.writtenNanos = Math.min(field.writtenNanos, now())),
        "HSETEX " + hash.key + " PXAT " + deadline + " FIELDS " + added.size() + pairs);
  }

  /**
   * Extends or removes a field's TTL, racing with its expiry. If the command succeeds, no client
   * may have seen the field as expired.
   */
  private void extendTtl(Hash hash, Field field) {
    long deadline =
        hash.mayPersist ? NEVER : HostClock.wallMillisAt(now()) + random.nextInt(MAX_TTL_MILLIS);
    String command =
        hash.mayPersist
            ? "HPERSIST " + hash.key
            : "HPEXPIREAT " + hash.key + " " + deadline + " GT";
    long began = now();
    send(
        reply -> {
          if (reply.equals("[1]")) {
            field.deadlineMillis = Math.max(field.deadlineMillis, deadline);
          }
          observe(field, !reply.equals("[-2]"), began);
        },
        command + " FIELDS 1 " + field.name);
  }

  /**
   * Copies the hash and reads the copy. No expired field may reappear, even if the copy is in a
   * group whose clock is behind.
   */
  private void readCopy(Hash hash) {
    String copy = "copied:" + random.nextInt(8);
    long began = now();
    send(
        reply -> {
          List<String> names = checkCounts(reply);
          int originalFields = Integer.parseInt(reply.split(", ", 3)[1]);
          if (names.size() > originalFields + 1) {
            throw new Violation("no expired field returns", "in a copy: " + reply);
          }
          hash.fields.stream()
              .filter(field -> names.contains(field.name))
              .forEach(field -> observe(field, /* isPresent= */ true, began));
        },
        "MULTI",
        "DEL " + copy,
        "HLEN " + hash.key,
        "COPY " + hash.key + " " + copy,
        "HSETEX " + copy + " PX 1 FIELDS 1 probe ~",
        "HEXISTS " + copy + " probe",
        "HLEN " + copy,
        "HGETALL " + copy,
        "EXEC");
  }

  /**
   * Checks that the last three replies of a MULTI (an existence test, HLEN and HGETALL) agree, and
   * returns the field names.
   */
  private static List<String> checkCounts(String reply) {
    Matcher replies = EXEC_REPLY.matcher(reply);
    if (!replies.matches()
        || namesIn(replies.group(3)).size() != Integer.parseInt(replies.group(2))) {
      throw new Violation("HLEN agrees with HGETALL", reply);
    }
    if (replies.group(1).equals("0") != replies.group(2).equals("0")) {
      throw new Violation("a key vanishes with its last field", reply);
    }
    return namesIn(replies.group(3));
  }

  private static List<String> namesIn(String reply) {
    return Stream.of(reply.split("[\\[\\], ~]+")).filter(name -> !name.isEmpty()).toList();
  }

  private void observeAll(Hash hash, List<String> names, long beganNanos) {
    hash.fields.forEach(field -> observe(field, names.contains(field.name), beganNanos));
  }

  private void observe(Field field, boolean isPresent, long beganNanos) {
    if (isPresent && field.expiredNanos < beganNanos) {
      throw new Violation("no expired field returns", field.name);
    }
    if (isPresent) {
      field.writtenNanos = Math.min(field.writtenNanos, now());
    } else if (field.writtenNanos < beganNanos) {
      field.expiredNanos = Math.min(field.expiredNanos, now());
    }
    if (field.expiredNanos != NEVER && field.deadlineMillis > maxClockMillis()) {
      throw new Violation("no field expires before its deadline", field.name);
    }
  }

  /**
   * Returns an upper bound for the clocks by which the groups expire fields. Such a clock follows
   * the nodes' wall clocks, but also its leader's monotonic clock, which may run slightly fast, so
   * the bound includes a margin.
   */
  private long maxClockMillis() {
    return world.hosts().stream()
            .mapToLong(host -> host.clock().maxWallMillis())
            .max()
            .orElseThrow()
        + now() / 10_000_000;
  }

  /**
   * Describes the hashes that still store fields with a TTL. All TTLs are short, so such fields
   * must be deleted soon.
   */
  Stream<String> unreclaimed(List<StateMachine> leaders) {
    if (!hashes.isEmpty()) {
      ports.forEach(SimulatedRedisPort::startReclaimingExpiredFields);
    }
    return keys()
        .filter(key -> leaders.stream().anyMatch(leader -> storesDeadlines(leader, key)))
        .map(key -> key + " keeps its expired fields");
  }

  private static boolean storesDeadlines(StateMachine leader, String key) {
    Get.Builder get =
        Get.newBuilder()
            .setKey(RedisKeys.of(0, ByteString.copyFromUtf8(key)))
            .setMaxValueBytes(FieldExpiry.ROOT_LIMIT_BYTES);
    // A hash's value is its B+tree root, which starts with a FieldExpiry header if fields have
    // TTLs. knowsTypes declares that the reader accepts values other than strings. queryOwn runs
    // the query with a node's privileges rather than a client's.
    Query query = Query.newBuilder().setGet(get).setKnowsTypes(true).build();
    QueryResult found =
        Protobufs.parse(QueryResult.parser(), leader.queryOwn(query.toByteArray(), 0));
    return FieldExpiry.of(found.getType(), found.getValue()) != null;
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  private void send(Consumer<String> onSuccess, String... lines) {
    inFlight++;
    ports
        .get(random.nextInt(ports.size()))
        .connect()
        .sendForLastReply(
            List.of(lines),
            reply -> {
              inFlight--;
              if (reply.startsWith("-ERR") && !reply.contains("without MULTI")) {
                throw new Violation(
                    "commands on fields succeed", List.of(lines) + " gave " + reply);
              }
              if (!reply.isEmpty() && !reply.startsWith("-")) {
                onSuccess.accept(reply);
              }
            });
  }
}
