package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.redis.RedisStep.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates random steps (commands, MULTIs and scripts) on the keys of a {@link Shelf}, each with
 * its effect on the reference model. No value is written twice. In the command text, {@code ^}
 * stands for a space, and an argument starting with {@code ~} is padded so that a few elements fill
 * a page of a collection's B+tree.
 */
final class RedisSteps {
  /** The number of distinct hash fields or set members, which is more than fit in the root page. */
  private static final int FIELDS = 28;

  private static final List<String> GROUPS = List.of("g", "g", "g", "h");

  /** The consumer names, padded so that a consumer group's B+trees have several pages. */
  private static final List<String> CONSUMERS = List.of("~a", "~b", "~c", "~d", "~e", "~f");

  // The scripts declare no keys, so the balancer cannot order conflicting scripts in advance.
  private static final String COPY =
      "local^seen=redis.call('GET',ARGV[1])^redis.call('SET',ARGV[2],ARGV[3])^return^seen";
  private static final String FILE =
      "local^e=redis.call('LPOP',ARGV[1])^if^e^then^redis.call('HSET',ARGV[2],ARGV[3],e)^end^"
          + "return^e";
  private static final String LOOK =
      "return^{redis.call('GET',ARGV[1]),redis.call('GET',ARGV[2]),redis.call('LLEN',ARGV[3])}";

  private static final String EQUALIZE =
      "local^s={}^for^i=1,3^do^s[i]=redis.call('GET',ARGV[i+1])^end^if^s[1]~=s[2]^or^s[1]~=s[3]^"
          + "then^for^i=2,4^do^redis.call('SET',ARGV[i],ARGV[1])^end^end^return^s";

  private final SplittableRandom random;
  private int values = 100_000;

  RedisSteps(SplittableRandom random) {
    this.random = random;
  }

  private String value() {
    return "v" + ++values;
  }

  private String element() {
    return "~" + value();
  }

  private List<String> elements(int count) {
    return Stream.generate(this::element).limit(count).toList();
  }

  String pick(List<String> keys) {
    return keys.get(random.nextInt(keys.size()));
  }

  private String field() {
    return "f" + random.nextInt(FIELDS);
  }

  /** Returns a step that fills each collection with several pages of elements. */
  RedisStep fill(Shelf shelf) {
    List<RedisStep> steps =
        new ArrayList<>(
            List.of(
                push(shelf.lists.getFirst(), 12),
                addMembers(shelf, 8),
                putFields(shelf, 0, FIELDS - 4),
                addToSet(shelf.set, members(0, FIELDS - 4)),
                createGroup(shelf.stream, GROUPS.getFirst())));
    for (String consumer : CONSUMERS) {
      steps.add(addEntry(shelf.stream));
      steps.add(deliver(shelf.stream, GROUPS.getFirst(), consumer, 1, ""));
    }
    return multi(steps);
  }

  /**
   * Returns commands that create a multi-page list with a short TTL. No other step accesses this
   * list.
   */
  List<String> expiringList(Shelf shelf) {
    return List.of(
        "MULTI",
        push(shelf.expiring, 7).lines().getFirst(),
        "PEXPIRE " + shelf.expiring + " " + (1 + random.nextInt(300)),
        "EXEC");
  }

  RedisStep draw(Shelf shelf) {
    return switch (random.nextInt(12)) {
      case 0, 1 ->
          multi(Stream.generate(() -> command(shelf)).limit(random.nextInt(2, 5)).toList());
      case 2, 3 -> script(shelf);
      case 4 ->
          random.nextInt(3) > 0
              ? blockingPop(shelf.lists.getLast())
              : deliver(shelf.stream, pick(GROUPS), pick(CONSUMERS), 2, "BLOCK 100 ");
      default -> command(shelf);
    };
  }

  /** Generates a step that touches many keys or pages. */
  RedisStep drawLarge(Shelf shelf) {
    List<String> lists = random.nextBoolean() ? shelf.lists : shelf.lists.reversed();
    String from = lists.getFirst();
    String to = lists.getLast();
    RedisStep copy =
        write("COPY " + from + " " + to + " REPLACE", model -> model.copyKey(from, to));
    RedisStep rename = write("RENAME " + from + " " + to, model -> model.rename(from, to));
    return switch (random.nextInt(6)) {
      case 0 -> copy;
      case 1 -> multi(List.of(push(from, 8), rename));
      case 2 -> multi(List.of(onLists(shelf), copy, onLists(shelf), onLists(shelf)));
      case 3 -> putFields(shelf, 0, FIELDS);
      case 4 -> equalize(shelf);
      default ->
          multi(
              Stream.concat(
                      shelf.strings.stream().map(this::set),
                      Stream.of(command(shelf), command(shelf)))
                  .toList());
    };
  }

  /**
   * Returns a script that sets all strings to one value unless they are already equal. If another
   * client gets there first, the script's transaction ends without a write.
   */
  private RedisStep equalize(Shelf shelf) {
    String value = value();
    return write(
        String.join(" ", "EVAL", EQUALIZE, "0", value, String.join(" ", shelf.strings)),
        model -> {
          List<?> seen = shelf.strings.stream().map(model::get).toList();
          if (new LinkedHashSet<>(seen).size() > 1) {
            shelf.strings.forEach(key -> model.set(key, value));
          }
          return seen;
        });
  }

  /** Returns a BLPOP. A timeout is modeled as finding the list empty at some instant. */
  private static RedisStep blockingPop(String list) {
    return write(
        "BLPOP " + list + " 0.1",
        model -> model.elements(list).isEmpty() ? null : Arrays.asList(list, model.pop(list)));
  }

  static RedisStep multi(List<RedisStep> commands) {
    List<String> lines = new ArrayList<>(List.of("MULTI"));
    commands.forEach(command -> lines.addAll(command.lines()));
    lines.add("EXEC");
    boolean writes = commands.stream().anyMatch(command -> command.kind() == Kind.WRITE);
    return new RedisStep(
        writes ? Kind.WRITE : Kind.READ,
        lines,
        model -> {
          List<String> replies = new ArrayList<>();
          commands.forEach(command -> replies.add(String.valueOf(command.effect().apply(model))));
          return replies;
        },
        List.of());
  }

  private RedisStep script(Shelf shelf) {
    String one = pick(shelf.strings);
    String other = pick(shelf.strings);
    String list = pick(shelf.lists);
    String value = value();
    String field = field();
    return switch (random.nextInt(3)) {
      case 0 ->
          write(
              String.join(" ", "EVAL", COPY, "0", one, other, value),
              model -> {
                String seen = model.get(one);
                model.set(other, value);
                return seen;
              },
              other);
      case 1 ->
          write(
              String.join(" ", "EVAL", FILE, "0", list, shelf.hash, field),
              model -> {
                String element = model.pop(list);
                if (element != null) {
                  model.putField(shelf.hash, field, element);
                }
                return element;
              });
      default ->
          new RedisStep(
              Kind.READ,
              List.of(String.join(" ", "EVAL", LOOK, "0", one, other, list)),
              model -> Arrays.asList(model.get(one), model.get(other), model.elements(list).size()),
              List.of());
    };
  }

  private RedisStep command(Shelf shelf) {
    return switch (random.nextInt(10)) {
      case 0, 1, 2, 3 -> onStrings(shelf);
      case 4, 5 -> onLists(shelf);
      case 6 -> random.nextBoolean() ? onHash(shelf) : onSet(shelf.set);
      case 7 -> onSortedSet(shelf);
      default -> onStream(shelf.stream);
    };
  }

  private RedisStep get(String key) {
    return read("GET " + key, model -> model.get(key), List.of(key));
  }

  RedisStep set(String key) {
    String value = value();
    return write("SET " + key + " " + value, model -> model.set(key, value), key);
  }

  private RedisStep onStrings(Shelf shelf) {
    String one = pick(shelf.strings);
    String other = pick(shelf.strings);
    String value = value();
    int amount = 1 + random.nextInt(1_000);
    return switch (random.nextInt(9)) {
      case 0 -> get(one);
      case 1, 2 ->
          read(
              "MGET " + String.join(" ", shelf.strings),
              model -> shelf.strings.stream().map(model::get).toList(),
              shelf.strings);
      case 3, 4 -> set(one);
      case 5 ->
          write(
              String.join(" ", "MSET", one, value, other, value),
              model -> {
                model.set(one, value);
                return model.set(other, value);
              },
              one,
              other);
      case 6 -> write("DEL " + one, model -> model.delete(one));
      default ->
          write(
              "INCRBY " + shelf.counter + " " + amount,
              model -> model.increment(shelf.counter, amount),
              shelf.counter);
    };
  }

  private RedisStep push(String list, int count) {
    List<String> more = elements(count);
    return write("RPUSH " + list + " " + String.join(" ", more), it -> it.push(list, more), list);
  }

  private RedisStep onLists(Shelf shelf) {
    String list = pick(shelf.lists);
    String other = pick(shelf.lists);
    String element = element();
    int number = 1 + random.nextInt(8);
    return switch (random.nextInt(12)) {
      case 0, 1, 2 -> push(list, number);
      case 3, 4 ->
          write(
              "LPOP " + list + " " + number,
              model -> model.elements(list).isEmpty() ? null : model.take(list, number));
      case 5 ->
          write(
              String.join(" ", "LMOVE", list, other, "LEFT RIGHT"),
              model -> {
                String moved = model.pop(list);
                if (moved != null) {
                  model.push(other, List.of(moved));
                }
                return moved;
              });
      case 6, 7 ->
          write(
              "LSET " + list + " " + number + " " + element,
              model -> model.replace(list, number, element));
      case 8 -> write("RENAME " + list + " " + other, model -> model.rename(list, other));
      case 9 -> write("DEL " + list, model -> model.delete(list));
      default -> read("LRANGE " + list + " 0 -1", model -> model.elements(list), List.of(list));
    };
  }

  private RedisStep putFields(Shelf shelf, int first, int count) {
    List<String> values = elements(count);
    StringBuilder line = new StringBuilder("HSET " + shelf.hash);
    for (int i = 0; i < count; i++) {
      line.append(" f").append(first + i).append(' ').append(values.get(i));
    }
    return write(
        line.toString(),
        model ->
            IntStream.range(0, count)
                .map(i -> model.putField(shelf.hash, "f" + (first + i), values.get(i)))
                .sum(),
        shelf.hash);
  }

  private RedisStep onHash(Shelf shelf) {
    String key = shelf.hash;
    String one = field();
    String other = field();
    return switch (random.nextInt(3)) {
      case 0 -> putFields(shelf, random.nextInt(FIELDS - 2), 1 + random.nextInt(3));
      case 1 -> write("HDEL " + key + " " + one, model -> model.removeField(key, one));
      default ->
          read(
              String.join(" ", "HMGET", key, one, other),
              model -> Arrays.asList(model.field(key, one), model.field(key, other)),
              List.of(key));
    };
  }

  private static List<String> members(int first, int count) {
    return IntStream.range(first, first + count).mapToObj(i -> "~m" + i).toList();
  }

  private static RedisStep addToSet(String key, List<String> members) {
    return write("SADD " + key + " " + String.join(" ", members), it -> it.addSorted(key, members));
  }

  private RedisStep onSet(String key) {
    List<String> members = members(random.nextInt(FIELDS - 2), 1 + random.nextInt(3));
    String words = key + " " + String.join(" ", members);
    return switch (random.nextInt(3)) {
      case 0 -> addToSet(key, members);
      case 1 -> write("SREM " + words, model -> model.removeMembers(key, members));
      default ->
          read(
              "SMISMEMBER " + words,
              model ->
                  members.stream().map(it -> model.elements(key).contains(it) ? 1 : 0).toList(),
              List.of(key));
    };
  }

  private RedisStep addMembers(Shelf shelf, int count) {
    List<String> members = new ArrayList<>();
    StringBuilder line = new StringBuilder("ZADD " + shelf.sortedSet);
    for (int i = 0; i < count; i++) {
      int score = random.nextInt(100, 1_000);
      members.add("~" + score + value());
      line.append(' ').append(score).append(' ').append(members.getLast());
    }
    return write(line.toString(), it -> it.addSorted(shelf.sortedSet, members), shelf.sortedSet);
  }

  private RedisStep onSortedSet(Shelf shelf) {
    String key = shelf.sortedSet;
    int count = 1 + random.nextInt(4);
    return switch (random.nextInt(3)) {
      case 0 -> addMembers(shelf, count);
      case 1 ->
          write("ZREMRANGEBYRANK " + key + " 0 " + (count - 1), it -> it.take(key, count).size());
      default -> read("ZRANGE " + key + " 0 -1", model -> model.elements(key), List.of(key));
    };
  }

  private RedisStep addEntry(String key) {
    String value = element();
    return write("XADD " + key + " 1-* f " + value, it -> new StreamModel(it, key).add(value), key);
  }

  private static RedisStep createGroup(String key, String group) {
    return write(
        String.join(" ", "XGROUP CREATE", key, group, "0 MKSTREAM"),
        model -> new StreamModel(model, key).create(group));
  }

  private static RedisStep deliver(
      String key, String group, String consumer, int count, String options) {
    return write(
        "XREADGROUP GROUP %s %s COUNT %s %sSTREAMS %s >"
            .formatted(group, consumer, count, options, key),
        model -> new StreamModel(model, key).deliver(group, consumer, count));
  }

  private RedisStep onStream(String key) {
    String group = pick(GROUPS);
    String consumer = pick(CONSUMERS);
    int count = 1 + random.nextInt(3);
    List<Integer> numbers = random.ints(count, 0, 10).boxed().toList();
    List<String> ids = numbers.stream().map(StreamModel::id).toList();
    return switch (random.nextInt(12)) {
      case 0, 1, 2 -> addEntry(key);
      case 3, 4, 5 -> deliver(key, group, consumer, count, "");
      case 6, 7 ->
          write(
              String.join(" ", "XACK", key, group, String.join(" ", ids)),
              model -> new StreamModel(model, key).acknowledge(group, numbers));
      case 8 ->
          write(
              String.join(" ", "XAUTOCLAIM", key, group, consumer, "0 0 JUSTID COUNT " + count),
              model -> new StreamModel(model, key).claim(group, consumer, count));
      case 9 ->
          write(
              "XTRIM " + key + " MAXLEN " + 2 * count,
              model -> new StreamModel(model, key).trim(2 * count));
      case 10 -> createGroup(key, GROUPS.getLast());
      default ->
          read(
              "XPENDING " + key + " " + group,
              model -> new StreamModel(model, key).summary(group),
              List.of(key));
    };
  }

  private static RedisStep read(
      String line, Function<RedisModel, @Nullable Object> reply, List<String> keys) {
    return new RedisStep(Kind.PLAIN_READ, List.of(line), reply, keys);
  }

  private static RedisStep write(
      String line, Function<RedisModel, @Nullable Object> effect, String... certainlyWritten) {
    return new RedisStep(Kind.WRITE, List.of(line), effect, List.of(certainlyWritten));
  }
}
