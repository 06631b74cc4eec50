package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.RedisStep.read;
import static dev.flotilla.simulation.redis.RedisStep.write;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.simulation.redis.RedisStep.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates random steps (commands, MULTIs and scripts) on the keys of a {@link RedisKeySet}. Each
 * step has an effect: a function that applies the step to an in-memory reference model, and returns
 * the expected reply. No value is written twice. In the command text, {@code ^} stands for a space,
 * and an argument starting with {@code ~} is padded so that a few elements fill a page of a
 * collection's B+tree.
 */
final class RedisStepGenerator {
  /** The number of distinct hash fields or set members, which is more than fit in the root page. */
  private static final int FIELDS = 28;

  private static final List<String> CONSUMER_GROUPS = List.of("g", "g", "g", "h");

  /** The consumer names, padded so that a consumer group's B+trees have several pages. */
  private static final List<String> CONSUMERS = List.of("~a", "~b", "~c", "~d", "~e", "~f");

  // The scripts declare no keys, so the balancer cannot order conflicting scripts in advance.
  private static final String GET_AND_SET_SCRIPT =
      "local^seen=redis.call('GET',ARGV[1])^redis.call('SET',ARGV[2],ARGV[3])^return^seen";
  private static final String POP_TO_HASH_SCRIPT =
      "local^e=redis.call('LPOP',ARGV[1])^if^e^then^redis.call('HSET',ARGV[2],ARGV[3],e)^end^"
          + "return^e";
  private static final String READ_SCRIPT =
      "return^{redis.call('GET',ARGV[1]),redis.call('GET',ARGV[2]),redis.call('LLEN',ARGV[3])}";

  private static final String EQUALIZE_SCRIPT =
      "local^s={}^for^i=1,3^do^s[i]=redis.call('GET',ARGV[i+1])^end^if^s[1]~=s[2]^or^s[1]~=s[3]^"
          + "then^for^i=2,4^do^redis.call('SET',ARGV[i],ARGV[1])^end^end^return^s";

  private final SplittableRandom random;
  private int valueCounter = 100_000;

  RedisStepGenerator(SplittableRandom random) {
    this.random = random;
  }

  String value() {
    return "v" + ++valueCounter;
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
  RedisStep fill(RedisKeySet keySet) {
    List<RedisStep> steps =
        new ArrayList<>(
            List.of(
                push(keySet.lists.getFirst(), 12),
                addMembers(keySet, 8),
                putFields(keySet, 0, FIELDS - 4),
                addToSet(keySet.set, members(0, FIELDS - 4)),
                createGroup(keySet.stream, CONSUMER_GROUPS.getFirst())));
    for (String consumer : CONSUMERS) {
      steps.add(addEntry(keySet.stream));
      steps.add(readGroup(keySet.stream, CONSUMER_GROUPS.getFirst(), consumer, 1, ""));
    }
    return multi(steps);
  }

  /**
   * Returns commands that create a multi-page list with a short TTL. No other step accesses this
   * list.
   */
  List<String> expiringList(RedisKeySet keySet) {
    return List.of(
        "MULTI",
        push(keySet.expiring, 7).lines().getFirst(),
        "PEXPIRE " + keySet.expiring + " " + (1 + random.nextInt(300)),
        "EXEC");
  }

  RedisStep generate(RedisKeySet keySet) {
    return switch (random.nextInt(12)) {
      case 0, 1 ->
          multi(Stream.generate(() -> command(keySet)).limit(random.nextInt(2, 5)).toList());
      case 2, 3 -> script(keySet);
      case 4 ->
          random.nextInt(3) > 0
              ? blockingPop(keySet.lists.getLast())
              : readGroup(keySet.stream, pick(CONSUMER_GROUPS), pick(CONSUMERS), 2, "BLOCK 100 ");
      default -> command(keySet);
    };
  }

  /** Generates a step that reads or writes ranges of a large string. */
  RedisStep generateRanges(String key, int chunkBytes) {
    return random.nextBoolean()
        ? rangeCommand(key, chunkBytes)
        : multi(Stream.generate(() -> rangeCommand(key, chunkBytes)).limit(4).toList());
  }

  /** Generates a step on a string of several pages, which is also read and written whole. */
  RedisStep generatePatches(String key) {
    int pageBytes = ValueLimits.STRING_PAGE_BYTES;
    return switch (random.nextInt(10)) {
      case 0 -> multi(List.of(rangeCommand(key, pageBytes), get(key)));
      case 1 -> write("DEL " + key, model -> model.delete(key));
      case 2 -> {
        String text = ("w" + value()).repeat(random.nextInt(pageBytes / 4) + 2);
        yield write("SET " + key + " " + text, model -> model.set(key, text));
      }
      default -> generateRanges(key, pageBytes);
    };
  }

  /** The ranges begin around the boundaries of chunks, so that they overlap and cross them. */
  private RedisStep rangeCommand(String key, int chunkBytes) {
    int offset = chunkBytes * random.nextInt(1, 3) + random.nextInt(-30, 30);
    int kind = random.nextInt(8);
    if (kind < 2) {
      int end = offset + chunkBytes;
      return read(
          "GETRANGE " + key + " " + offset + " " + (end - 1),
          model -> model.range(key, offset, end));
    }
    // A leaf buffers the shortest texts, and the longest cover a chunk.
    String text = ("r" + value()).repeat(kind < 5 ? 1 : kind < 7 ? 6 : chunkBytes / 7);
    return write(
        "SETRANGE " + key + " " + offset + " " + text, model -> model.setRange(key, offset, text));
  }

  /** Generates a step that touches many keys or pages. */
  RedisStep generateLarge(RedisKeySet keySet) {
    List<String> lists = random.nextBoolean() ? keySet.lists : keySet.lists.reversed();
    String from = lists.getFirst();
    String to = lists.getLast();
    RedisStep copy =
        write("COPY " + from + " " + to + " REPLACE", model -> model.copyKey(from, to));
    RedisStep rename = write("RENAME " + from + " " + to, model -> model.rename(from, to));
    return switch (random.nextInt(6)) {
      case 0 -> copy;
      case 1 -> multi(List.of(push(from, 8), rename));
      case 2 -> multi(List.of(listCommand(keySet), copy, listCommand(keySet), listCommand(keySet)));
      case 3 -> putFields(keySet, 0, FIELDS);
      case 4 -> equalize(keySet);
      default ->
          multi(
              Stream.concat(
                      keySet.strings.stream().map(this::set),
                      Stream.of(command(keySet), command(keySet)))
                  .toList());
    };
  }

  /**
   * Returns a script that sets all strings to one value unless they are already equal. If another
   * client makes them equal first, the script writes nothing.
   */
  private RedisStep equalize(RedisKeySet keySet) {
    String value = value();
    return write(
        String.join(" ", "EVAL", EQUALIZE_SCRIPT, "0", value, String.join(" ", keySet.strings)),
        model -> {
          List<?> seen = keySet.strings.stream().map(model::get).toList();
          if (new LinkedHashSet<>(seen).size() > 1) {
            keySet.strings.forEach(key -> model.set(key, value));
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
              commands.forEach(
                  command -> replies.add(String.valueOf(command.effect().apply(model))));
              return replies;
            })
        .using(commands.stream().flatMap(command -> command.keys().stream()).toList());
  }

  private RedisStep script(RedisKeySet keySet) {
    String one = pick(keySet.strings);
    String other = pick(keySet.strings);
    String list = pick(keySet.lists);
    String value = value();
    String field = field();
    return switch (random.nextInt(3)) {
      case 0 ->
          write(
              String.join(" ", "EVAL", GET_AND_SET_SCRIPT, "0", one, other, value),
              model -> {
                String seen = model.get(one);
                model.set(other, value);
                return seen;
              });
      case 1 ->
          write(
                  String.join(" ", "EVAL", POP_TO_HASH_SCRIPT, "0", list, keySet.hash, field),
                  model -> {
                    String element = model.pop(list);
                    if (element != null) {
                      model.putField(keySet.hash, field, element);
                    }
                    return element;
                  })
              .using(List.of(list));
      default ->
          new RedisStep(
              Kind.READ,
              List.of(String.join(" ", "EVAL", READ_SCRIPT, "0", one, other, list)),
              model ->
                  Arrays.asList(model.get(one), model.get(other), model.elements(list).size()));
    };
  }

  private RedisStep command(RedisKeySet keySet) {
    return switch (random.nextInt(10)) {
      case 0, 1, 2, 3 -> stringCommand(keySet);
      case 4, 5 -> listCommand(keySet);
      case 6 -> random.nextBoolean() ? hashCommand(keySet) : setCommand(keySet.set);
      case 7 -> sortedSetCommand(keySet);
      default -> streamCommand(keySet.stream);
    };
  }

  static RedisStep get(String key) {
    return read("GET " + key, model -> model.get(key));
  }

  RedisStep set(String key) {
    String value = value();
    return write("SET " + key + " " + value, model -> model.set(key, value));
  }

  private RedisStep stringCommand(RedisKeySet keySet) {
    String one = pick(keySet.strings);
    String other = pick(keySet.strings);
    String value = value();
    int amount = 1 + random.nextInt(1_000);
    return switch (random.nextInt(9)) {
      case 0 -> get(one);
      case 1, 2 ->
          read(
              "MGET " + String.join(" ", keySet.strings),
              model -> keySet.strings.stream().map(model::get).toList());
      case 3, 4 -> set(one);
      case 5 ->
          write(
              String.join(" ", "MSET", one, value, other, value),
              model -> {
                model.set(one, value);
                return model.set(other, value);
              });
      case 6 -> write("DEL " + one, model -> model.delete(one));
      default ->
          write(
              "INCRBY " + keySet.counter + " " + amount,
              model -> model.increment(keySet.counter, amount));
    };
  }

  private RedisStep push(String list, int count) {
    List<String> more = elements(count);
    return write("RPUSH " + list + " " + String.join(" ", more), it -> it.push(list, more));
  }

  private RedisStep listCommand(RedisKeySet keySet) {
    String list = pick(keySet.lists);
    String other = pick(keySet.lists);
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
      default -> read("LRANGE " + list + " 0 -1", model -> model.elements(list));
    };
  }

  private RedisStep putFields(RedisKeySet keySet, int first, int count) {
    List<String> values = elements(count);
    StringBuilder line = new StringBuilder("HSET " + keySet.hash);
    for (int i = 0; i < count; i++) {
      line.append(" f").append(first + i).append(' ').append(values.get(i));
    }
    return write(
        line.toString(),
        model ->
            IntStream.range(0, count)
                .map(i -> model.putField(keySet.hash, "f" + (first + i), values.get(i)))
                .sum());
  }

  private RedisStep hashCommand(RedisKeySet keySet) {
    String key = keySet.hash;
    String one = field();
    String other = field();
    return switch (random.nextInt(3)) {
      case 0 -> putFields(keySet, random.nextInt(FIELDS - 2), 1 + random.nextInt(3));
      case 1 -> write("HDEL " + key + " " + one, model -> model.removeField(key, one));
      default ->
          read(
              String.join(" ", "HMGET", key, one, other),
              model -> Arrays.asList(model.field(key, one), model.field(key, other)));
    };
  }

  private static List<String> members(int first, int count) {
    return IntStream.range(first, first + count).mapToObj(i -> "~m" + i).toList();
  }

  private static RedisStep addToSet(String key, List<String> members) {
    return write("SADD " + key + " " + String.join(" ", members), it -> it.addSorted(key, members));
  }

  private RedisStep setCommand(String key) {
    List<String> members = members(random.nextInt(FIELDS - 2), 1 + random.nextInt(3));
    String arguments = key + " " + String.join(" ", members);
    return switch (random.nextInt(3)) {
      case 0 -> addToSet(key, members);
      case 1 -> write("SREM " + arguments, model -> model.removeMembers(key, members));
      default ->
          read(
              "SMISMEMBER " + arguments,
              model ->
                  members.stream().map(it -> model.elements(key).contains(it) ? 1 : 0).toList());
    };
  }

  private RedisStep addMembers(RedisKeySet keySet, int count) {
    List<String> members = new ArrayList<>();
    StringBuilder line = new StringBuilder("ZADD " + keySet.sortedSet);
    for (int i = 0; i < count; i++) {
      int score = random.nextInt(100, 1_000);
      members.add("~" + score + value());
      line.append(' ').append(score).append(' ').append(members.getLast());
    }
    return write(line.toString(), it -> it.addSorted(keySet.sortedSet, members));
  }

  private RedisStep sortedSetCommand(RedisKeySet keySet) {
    String key = keySet.sortedSet;
    int count = 1 + random.nextInt(4);
    return switch (random.nextInt(3)) {
      case 0 -> addMembers(keySet, count);
      case 1 ->
          write("ZREMRANGEBYRANK " + key + " 0 " + (count - 1), it -> it.take(key, count).size());
      default -> read("ZRANGE " + key + " 0 -1", model -> model.elements(key));
    };
  }

  private RedisStep addEntry(String key) {
    String value = element();
    return write("XADD " + key + " 1-* f " + value, it -> new StreamModel(it, key).add(value));
  }

  private static RedisStep createGroup(String key, String group) {
    return write(
        String.join(" ", "XGROUP CREATE", key, group, "0 MKSTREAM"),
        model -> new StreamModel(model, key).createGroup(group));
  }

  private static RedisStep readGroup(
      String key, String group, String consumer, int count, String options) {
    return write(
        "XREADGROUP GROUP %s %s COUNT %s %sSTREAMS %s >"
            .formatted(group, consumer, count, options, key),
        model -> new StreamModel(model, key).readGroup(group, consumer, count));
  }

  private RedisStep streamCommand(String key) {
    String group = pick(CONSUMER_GROUPS);
    String consumer = pick(CONSUMERS);
    int count = 1 + random.nextInt(3);
    List<Integer> numbers = random.ints(count, 0, 10).boxed().toList();
    List<String> ids = numbers.stream().map(StreamModel::id).toList();
    return switch (random.nextInt(12)) {
      case 0, 1, 2 -> addEntry(key);
      case 3, 4, 5 -> readGroup(key, group, consumer, count, "");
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
      case 10 -> createGroup(key, CONSUMER_GROUPS.getLast());
      default ->
          read(
              "XPENDING " + key + " " + group,
              model -> new StreamModel(model, key).pendingSummary(group));
    };
  }
}
