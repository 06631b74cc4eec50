package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.TreeFixture.TINY;
import static dev.flotilla.redis.tree.TreeFixture.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares deep trees with plain collections. {@code -Dflotilla.trees=N} tries more seeds. */
class TreeModelTest {
  private static final int STEPS = 600;
  private static final double[] SCORES = {
    Double.NEGATIVE_INFINITY, -2.5, -Double.MIN_VALUE, -0.0, 0.0, 1, 1e300, Double.POSITIVE_INFINITY
  };
  private static final Comparator<Scored> BY_SCORE =
      Comparator.<Scored>comparingDouble(scored -> scored.score() + 0.0)
          .thenComparing(Scored::member, ByteString.unsignedLexicographicalComparator());

  private Random random;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("flotilla.trees", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void listEqualsArrayList(long seed) {
    TreeFixture<TreeList> list = TreeFixture.list(seed, TINY);
    List<ByteString> model = new ArrayList<>();
    play(
        seed,
        list,
        step -> {
          int from = random.nextInt(model.size() + 1);
          int to = end(step, from, model.size());
          ByteString element = element(8);
          switch (choice(step, 3, 8)) {
            case 0 -> {
              list.change(tree -> tree.insert(from, element));
              model.add(from, element);
            }
            case 1 -> {
              List<ByteString> added = List.of(element, element(8), element(8));
              list.change(tree -> added.forEach(tree::addLast));
              model.addAll(added);
            }
            case 2 -> {
              list.change(tree -> tree.addFirst(element));
              model.addFirst(element);
            }
            case 3 ->
                same(list.ask(TreeList::pollFirst), model.isEmpty() ? null : model.removeFirst());
            case 4 ->
                same(list.ask(TreeList::pollLast), model.isEmpty() ? null : model.removeLast());
            case 5 -> {
              list.change(tree -> tree.removeRange(from, to));
              model.subList(from, to).clear();
            }
            case 6 ->
                same(
                    list.ask(tree -> tree.remove(from)),
                    from < model.size() ? model.remove(from) : null);
            default -> {
              if (from < model.size()) {
                list.change(tree -> tree.set(from, element));
                model.set(from, element);
                same(list.ask(tree -> tree.get(from)), element);
              }
            }
          }
          int first = random.nextInt(model.size() + 1);
          int end = Math.min(model.size(), first + 20);
          same(list.ask(tree -> tree.range(first, first + 20)), model.subList(first, end));
          ByteString wanted = first < end ? model.get(first + step % (end - first)) : element;
          same(
              list.ask(tree -> {
                List<Long> seen = new ArrayList<>();
                tree.find(wanted, first, end, true, seen::add);
                return seen;
              }),
              LongStream.range(first, end)
                  .filter(index -> model.get((int) index).equals(wanted))
                  .boxed()
                  .toList()
                  .reversed());
          if (step % 20 == 0) {
            same(list.ask(TreeList::all), model);
          }
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void hashEqualsHashMapAndItsScanMissesNothing(long seed) {
    TreeFixture<TreeHash> hash = TreeFixture.hash(seed, TINY);
    Map<ByteString, ByteString> model = new HashMap<>();
    Set<ByteString> stable = new HashSet<>();
    Set<ByteString> scanned = new HashSet<>();
    long[] cursor = {0};
    play(
        seed,
        hash,
        step -> {
          for (int i = 0; i < 3; i++) {
            ByteString name = text(random.nextInt(200));
            ByteString value = element(100);
            switch (choice(step, 1, 2)) {
              case 0 ->
                  same(hash.ask(tree -> tree.put(name, value)), model.put(name, value) == null);
              default -> {
                same(hash.ask(tree -> tree.remove(name)), model.remove(name) != null);
                stable.remove(name);
              }
            }
          }
          ByteString name = text(random.nextInt(200));
          same(hash.ask(tree -> tree.get(name)), model.get(name));
          same(hash.ask(TreeHash::size), (long) model.size());
          long count = 1 + random.nextInt(10);
          Slice<HashField> slice = hash.ask(tree -> tree.scan(cursor[0], count));
          for (HashField field : slice.items()) {
            same(field.value(), model.get(field.name()));
            same(scanned.add(field.name()) || !stable.contains(field.name()), true);
          }
          cursor[0] = slice.cursor();
          if (cursor[0] == 0) {
            same(scanned.containsAll(stable), true);
            scanned.clear();
            stable.addAll(model.keySet());
          }
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void sortedSetEqualsSortedList(long seed) {
    TreeFixture<TreeZSet> set = TreeFixture.zset(seed, TINY);
    List<Scored> model = new ArrayList<>();
    play(
        seed,
        set,
        step -> {
          ByteString member = member();
          double score = SCORES[random.nextInt(SCORES.length)];
          Scored old =
              model.stream().filter(it -> it.member().equals(member)).findAny().orElse(null);
          same(set.ask(tree -> tree.rank(member)), (long) model.indexOf(old));
          same(
              set.ask(tree -> tree.countBelow(score, false)),
              model.stream().filter(it -> it.score() < score).count());
          same(
              set.ask(tree -> tree.countBelow(score, true)),
              model.stream().filter(it -> it.score() <= score).count());
          if (!model.isEmpty()) {
            Scored bound = new Scored(member, model.getFirst().score());
            same(
                set.ask(tree -> tree.countBelow(member, true)),
                model.stream().filter(it -> BY_SCORE.compare(it, bound) <= 0).count());
          }
          int from = random.nextInt(model.size() + 1);
          int to = end(step, from, model.size());
          switch (choice(step, 1, 3)) {
            case 0 -> {
              same(
                  set.ask(tree -> tree.put(member, score)),
                  old == null ? null : (Object) old.score());
              if (old == null || old.score() != score) {
                model.remove(old);
                model.add(new Scored(member, score));
                model.sort(BY_SCORE);
              }
            }
            case 1 -> same(set.ask(tree -> tree.remove(member)), model.remove(old));
            default -> {
              same(set.ask(tree -> tree.poll(from, to)), model.subList(from, to));
              model.subList(from, to).clear();
            }
          }
          if (step % 20 == 0) {
            same(set.ask(TreeZSet::all), model);
            same(
                Set.copyOf(set.ask(tree -> tree.scan(0, Long.MAX_VALUE)).items()),
                Set.copyOf(model));
          }
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void streamEqualsSortedList(long seed) {
    TreeFixture<TreeStream> stream = TreeFixture.stream(seed, TINY);
    List<TreeStream.Item> model = new ArrayList<>();
    stream.change(tree -> tree.header(text("h".repeat(40))));
    play(
        seed,
        stream,
        step -> {
          Id known = id(random.nextInt(step + 1));
          same(
              stream.ask(tree -> tree.countBelow(known, false)),
              model.stream().filter(it -> it.id().compareTo(known) < 0).count());
          same(
              stream.ask(tree -> tree.countBelow(known, true)),
              model.stream().filter(it -> it.id().compareTo(known) <= 0).count());
          int to = end(step, 0, model.size());
          switch (choice(step, 1, 3)) {
            case 0 -> {
              TreeStream.Item item = new TreeStream.Item(id(step), element(100));
              stream.change(tree -> tree.append(item.id(), item.payload()));
              model.add(item);
            }
            case 1 ->
                same(
                    stream.ask(tree -> tree.remove(known)),
                    model.removeIf(it -> it.id().equals(known)));
            default -> {
              stream.change(tree -> tree.removeRange(0, to));
              model.subList(0, to).clear();
            }
          }
          if (step % 20 == 0) {
            same(stream.ask(TreeStream::all), model);
            same(stream.ask(TreeStream::header), text("h".repeat(40)));
          }
        });
  }

  private void play(long seed, TreeFixture<?> fixture, IntConsumer step) {
    random = new Random(seed);
    int height = 0;
    for (int i = 0; i < STEPS; i++) {
      if (random.nextInt(8) == 0) {
        fixture.view.forget();
      }
      step.accept(i);
      if (i % 5 == 0) {
        height = Math.max(height, fixture.audit());
      }
    }
    assertThat(height).as("the greatest height").isGreaterThanOrEqualTo(3);
  }

  private static boolean grows(int step) {
    return step % 300 < 200;
  }

  /**
   * Picks an operation below {@code all}. Those below {@code adding} are insertions, which are
   * likely only in a growth phase.
   */
  private int choice(int step, int adding, int all) {
    return random.nextInt(10) < (grows(step) ? 8 : 1)
        ? random.nextInt(adding)
        : random.nextInt(adding, all);
  }

  private int end(int step, int from, int size) {
    return Math.min(size, from + random.nextInt(grows(step) ? 3 : 30));
  }

  /** Returns a random element, occasionally larger than a page. */
  private ByteString element(int kinds) {
    return text(
        Integer.toString(random.nextInt(kinds))
            .repeat(random.nextInt(random.nextInt(20) == 0 ? 200 : 12)));
  }

  /**
   * Returns a random member. Many share a prefix too long for a separator key, and some are
   * prefixes of others.
   */
  private ByteString member() {
    return text("é".repeat(random.nextInt(8)) + (random.nextInt(8) == 0 ? "" : random.nextInt(40)));
  }

  /**
   * Returns a stream id. Both halves grow past {@code Long.MAX_VALUE}, to test unsigned ordering.
   */
  private static Id id(int step) {
    return new Id(Long.MAX_VALUE - 10 + step / 8, Long.MAX_VALUE - 2 + step % 8);
  }

  private static void same(Object actual, Object expected) {
    assertThat(actual).isEqualTo(expected);
  }
}
