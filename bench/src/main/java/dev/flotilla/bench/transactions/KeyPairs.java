package dev.flotilla.bench.transactions;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Chooses random pairs of distinct key numbers, either from the same Raft group or from two
 * different groups.
 */
final class KeyPairs {
  record Pair(int first, int second) {}

  private final int[][] keysByGroup;

  /**
   * Partitions the keys by group.
   *
   * @throws IllegalArgumentException unless there are at least two groups, each with at least two
   *     keys
   */
  KeyPairs(int keys, IntUnaryOperator groupOfKey) {
    keysByGroup =
        IntStream.range(0, keys)
            .boxed()
            .collect(Collectors.groupingBy(groupOfKey::applyAsInt))
            .values()
            .stream()
            .map(KeyPairs::toArray)
            .toArray(int[][]::new);
    if (keysByGroup.length < 2) {
      throw new IllegalArgumentException("all keys are in one group");
    }
  }

  private static int[] toArray(List<Integer> keys) {
    if (keys.size() < 2) {
      throw new IllegalArgumentException("a group has only one of the keys");
    }
    return keys.stream().mapToInt(Integer::intValue).toArray();
  }

  Pair inOneGroup(SplittableRandom random) {
    int[] keys = keysByGroup[random.nextInt(keysByGroup.length)];
    int first = random.nextInt(keys.length);
    return new Pair(keys[first], keys[randomOtherIndex(first, keys.length, random)]);
  }

  Pair inTwoGroups(SplittableRandom random) {
    int group = random.nextInt(keysByGroup.length);
    int[] first = keysByGroup[group];
    int[] second = keysByGroup[randomOtherIndex(group, keysByGroup.length, random)];
    return new Pair(first[random.nextInt(first.length)], second[random.nextInt(second.length)]);
  }

  private static int randomOtherIndex(int index, int count, SplittableRandom random) {
    return (index + random.nextInt(1, count)) % count;
  }
}
