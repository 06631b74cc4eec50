package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.RedisStep.read;
import static dev.flotilla.simulation.redis.RedisStep.write;
import static dev.flotilla.simulation.redis.RedisStepGenerator.get;
import static dev.flotilla.simulation.redis.RedisStepGenerator.multi;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Generates the pipelines of the {@link DatabaseClients}, in the notation of {@link RedisText}. */
final class DatabaseSteps {
  static final List<String> STRINGS = List.of("k0", "k1", "k2", "k3");

  /** The lists share a slot, because a waiter that needs a slow group may be passed. */
  static final List<String> LISTS = List.of("{q}0", "{q}1");

  private static final int WAIT_MILLIS = 150;

  private static final String ADMIT_SCRIPT =
      "local^n=#redis.call('KEYS','k*')^if^n<2^then^redis.call('SET',KEYS[1],ARGV[1])^else^"
          + "redis.call('DEL',KEYS[1])^end^return^n";
  private static final String PUBLISHING_ADMIT_SCRIPT =
      "redis.call('PUBLISH','seats',1)^" + ADMIT_SCRIPT;
  private static final String LIST_AND_PERSIST_SCRIPT =
      "local^k=redis.call('KEYS',ARGV[1])[1]^return^k^and^2+redis.call('PERSIST',k)^or^0";
  private static final String SCAN_SCRIPT =
      "local^c,n='0',0^repeat^local^p=redis.call('SCAN',c,'MATCH','k*')^c=p[1]^n=n+#p[2]^"
          + "until^c=='0'^return^n";
  private static final String RANDOM_KEY_SCRIPT = "return^redis.call('RANDOMKEY')^and^1^or^0";
  private static final String FLUSH_SCRIPT =
      "redis.call('FLUSHDB')^return^redis.call('SET',KEYS[1],ARGV[1])";
  private static final String DEADLINE_SCRIPT =
      "return^redis.call('PEXPIRETIME',KEYS[1])<tonumber(ARGV[1])";
  private static final String PUSH_SCRIPT = "return^redis.call('RPUSH',ARGV[1],ARGV[2])";

  private final SplittableRandom random;
  private final RedisStepGenerator generator;

  DatabaseSteps(SplittableRandom random) {
    this.random = random;
    this.generator = new RedisStepGenerator(random);
  }

  String anyString() {
    return generator.pick(STRINGS);
  }

  String value() {
    return generator.value();
  }

  RedisStep set() {
    return set(anyString());
  }

  RedisStep set(String key) {
    return generator.set(key);
  }

  static RedisStep readAll() {
    return read(
        "MGET " + String.join(" ", STRINGS), model -> STRINGS.stream().map(model::get).toList());
  }

  static RedisStep delete(String key) {
    return write("DEL " + key, model -> model.delete(key));
  }

  private RedisStep setAll() {
    String value = value();
    return write(
        "MSET " + String.join(" " + value + " ", STRINGS) + " " + value,
        model -> {
          STRINGS.forEach(key -> model.set(key, value));
          return "OK";
        });
  }

  List<RedisStep> mixedPipeline() {
    return switch (random.nextInt(6)) {
      case 0 -> List.of(set());
      case 1 -> List.of(get(anyString()), multi(List.of(set(), set())), get(anyString()));
      case 2 -> List.of(set(), get(anyString()), set(), get(anyString()));
      default -> List.of(set(), random.nextBoolean() ? readAll() : get(anyString()));
    };
  }

  List<RedisStep> listings() {
    String admit = random.nextInt(4) != 0 ? PUBLISHING_ADMIT_SCRIPT : ADMIT_SCRIPT;
    String key = anyString();
    String value = value();
    return List.of(
        switch (random.nextInt(8)) {
          case 0 -> random.nextBoolean() ? set() : delete(key);
          case 1, 2 -> multi(List.of(delete(key), set()));
          case 3, 4 -> listing();
          case 5 -> multi(List.of(listing(), random.nextBoolean() ? set() : delete(key)));
          default ->
              write(
                      String.join(" ", "EVAL", admit, "1", key, value),
                      model -> {
                        int count = model.keys().size();
                        model.store(key, count < 2 ? List.of(value) : List.of());
                        return count;
                      })
                  .using(STRINGS);
        });
  }

  private RedisStep listing() {
    return switch (random.nextInt(6)) {
      case 0, 1 -> read("DBSIZE", model -> model.keys().size()).using(STRINGS);
      case 2 -> read("EVAL " + SCAN_SCRIPT + " 0", model -> model.keys().size()).using(STRINGS);
      case 3 -> read("EVAL " + RANDOM_KEY_SCRIPT + " 0", model -> Math.min(1, model.keys().size()));
      default ->
          read(random.nextBoolean() ? "KEYS *" : "KEYS k*", model -> model.keys().keySet())
              .using(STRINGS);
    };
  }

  List<RedisStep> flushes() {
    RedisStep flush = write("FLUSHDB", RedisModel::flush).using(STRINGS);
    String key = anyString();
    String value = value();
    return List.of(
        switch (random.nextInt(12)) {
          case 0 -> random.nextBoolean() ? flush : multi(List.of(flush));
          case 1 -> multi(List.of(get(key), flush, set()));
          case 2 ->
              write(
                      String.join(" ", "EVAL", FLUSH_SCRIPT, "1", key, value),
                      model -> {
                        model.flush();
                        return model.set(key, value);
                      })
                  .using(STRINGS);
          case 3, 4, 5 -> setAll();
          case 6, 7 -> set();
          default -> readAll();
        });
  }

  /** Returns steps that mostly leave a key absent, after it has existed. */
  List<RedisStep> createAndDelete(String key, String otherKey) {
    List<RedisStep> both = List.of(generator.set(key), delete(key));
    return switch (random.nextInt(4)) {
      case 0 -> List.of(multi(both));
      case 1 -> List.of(both.get(random.nextInt(2)));
      case 2 -> List.of(multi(List.of(both.getFirst(), set(otherKey))), both.getLast());
      default -> both;
    };
  }

  /** Returns a SET with an option such as PX, and the expiry of that value. */
  List<RedisStep> setAndExpiry(String key, String option) {
    String value = value();
    return List.of(
        write(
            String.join(" ", "SET", key, value, option),
            model -> {
              model.set(key, value);
              model.unchanged().put(value, key);
              return "OK";
            }),
        write(
            "the expiry of " + value,
            model -> model.unchanged().containsKey(value) ? model.delete(key) : 0));
  }

  /** Returns a script that must find a key's deadline before the given time, if it has one. */
  RedisStep expiresBefore(long wallMillis) {
    return read(
        String.join(" ", "EVAL", DEADLINE_SCRIPT, "1", anyString(), "" + wallMillis), _ -> 1);
  }

  RedisStep persist(String key, boolean mayList) {
    if (mayList && random.nextInt(3) == 0) {
      return write(
              String.join(" ", "EVAL", LIST_AND_PERSIST_SCRIPT, "0", key),
              model ->
                  (model.get(key) == null ? 0 : 2)
                      + (model.unchanged().values().remove(key) ? 1 : 0))
          .using(List.of(key));
    }
    RedisStep persist =
        write("PERSIST " + key, model -> model.unchanged().values().remove(key) ? 1 : 0);
    return random.nextBoolean() ? persist : multi(List.of(set(), persist));
  }

  List<RedisStep> waiters() {
    String list = generator.pick(LISTS);
    if (random.nextInt(5) < 2) {
      return List.of(blockingPop(list));
    }
    List<RedisStep> steps = new ArrayList<>(List.of(push(list)));
    if (random.nextInt(3) == 0) {
      steps.add(push(list));
    }
    String emptied = random.nextBoolean() ? list : LISTS.getLast();
    steps.add(
        random.nextInt(3) == 0
            ? write("LPOP " + emptied, model -> model.pop(emptied))
            : delete(emptied));
    return random.nextInt(5) == 0 ? List.of(multi(steps)) : steps;
  }

  private RedisStep push(String list) {
    List<String> values = Stream.generate(this::value).limit(1 + random.nextInt(3)).toList();
    String first = values.getFirst();
    return random.nextInt(3) == 0
        ? write(
            String.join(" ", "EVAL", PUSH_SCRIPT, "0", list, first),
            model -> model.push(list, List.of(first)))
        : write(
            "RPUSH " + list + " " + String.join(" ", values), model -> model.push(list, values));
  }

  /** A timeout is modeled as finding the list empty at some instant. */
  private RedisStep blockingPop(String list) {
    String timeout = " " + WAIT_MILLIS / 1000.0;
    String target = LISTS.getLast();
    RedisStep pop =
        list.equals(target) || random.nextBoolean()
            ? write(
                "BLPOP " + list + timeout,
                model ->
                    model.elements(list).isEmpty() ? null : Arrays.asList(list, model.pop(list)))
            : write(
                "BLMOVE " + list + " " + target + " LEFT RIGHT" + timeout,
                model -> {
                  String moved = model.pop(list);
                  if (moved != null) {
                    model.push(target, List.of(moved));
                  }
                  return moved;
                });
    // A balancer's timer may run a little fast.
    return pop.using(List.of(list)).awaiting(list, TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS - 10));
  }
}
