package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyView;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the union, intersection or difference of sets and sorted sets, for ZUNION and related
 * commands. The results are unordered.
 */
final class Combination {
  /**
   * The minimum number of members that an intersection with a limit examines in its first step.
   * Each further step is four times as large.
   */
  private static final long FIRST_WINDOW = 256;

  private static final Comparator<Scored> BY_MEMBER =
      Comparator.comparing(Scored::member, ByteString.unsignedLexicographicalComparator());

  private record Input(Operand set, double weight) {}

  private enum Aggregate {
    SUM,
    MIN,
    MAX,
    /** Adds up the weights, whatever the scores are. */
    COUNT;

    double of(double soFar, double next) {
      return switch (this) {
        case SUM, COUNT -> nanToZero(soFar + next);
        case MIN -> next < soFar ? next : soFar;
        case MAX -> next > soFar ? next : soFar;
      };
    }
  }

  private final List<Input> inputs = new ArrayList<>();
  private final Map<ByteString, Operand> opened = new HashMap<>();
  private Aggregate aggregate = Aggregate.SUM;
  private final JobLimits limits;

  Combination(JobLimits limits) {
    this.limits = limits;
  }

  /** Adds an input. A key that is added twice is opened only once. */
  void add(KeyView view, ByteString key) {
    inputs.add(new Input(opened.computeIfAbsent(key, _ -> Operand.open(view, key)), 1));
  }

  /** Parses and applies the WEIGHTS option, which has one weight per input. */
  void setWeights(List<ByteString> weights) {
    for (int i = 0; i < inputs.size(); i++) {
      double weight = Arguments.parseDouble(weights.get(i), "ERR weight value is not a float");
      inputs.set(i, new Input(inputs.get(i).set, weight));
    }
  }

  void aggregateBy(ByteString name) {
    aggregate =
        switch (Arguments.keyword(name)) {
          case "SUM" -> Aggregate.SUM;
          case "MIN" -> Aggregate.MIN;
          case "MAX" -> Aggregate.MAX;
          case "COUNT" -> Aggregate.COUNT;
          default -> throw Errors.syntax();
        };
  }

  private double weighted(Input input, double score) {
    return aggregate == Aggregate.COUNT ? input.weight : score * input.weight;
  }

  ScoredList union() {
    limits.checkElementLimits(
        inputs.stream().mapToLong(input -> input.set.size()).sum(),
        inputs.stream().mapToLong(input -> input.set.bytes()).sum());
    ScoredList result = new ScoredList();
    for (Input input : smallestFirst()) {
      input.set.forEach(
          0,
          input.set.size(),
          (member, score) -> result.append(member, nanToZero(weighted(input, score))));
    }
    if (inputs.size() > 1) {
      result.mergeDuplicates(aggregate::of);
    }
    return result;
  }

  /**
   * Looks up the smallest input's members in the others, and returns up to {@code limit} of those
   * found in all, or any number if that is 0.
   */
  ScoredList intersection(long limit) {
    List<Input> ordered = smallestFirst();
    Operand smallest = ordered.getFirst().set;
    ScoredList result = new ScoredList();
    long window = limit == 0 ? smallest.size() : Math.clamp(limit, FIRST_WINDOW, 1L << 32);
    for (long from = 0; from < smallest.size(); from += window, window *= 4) {
      checkLookupLimit(Math.min(from + window, smallest.size()));
      for (Scored scored : smallest.range(from, from + window)) {
        Double score = scoreInAll(ordered, scored);
        if (score != null) {
          result.append(scored.member(), score);
          if (result.size() == limit) {
            return result;
          }
        }
      }
      if (ordered.stream().anyMatch(input -> input.set.hasMissingPages())) {
        break;
      }
    }
    return result;
  }

  /** Returns the size of the intersection, capped at {@code limit} unless that is 0. */
  long sizeOfIntersection(long limit) {
    return opened.size() == 1
        ? Math.min(inputs.getFirst().set.size(), limit == 0 ? Long.MAX_VALUE : limit)
        : intersection(limit).size();
  }

  private @Nullable Double scoreInAll(List<Input> ordered, Scored inFirst) {
    double score = nanToZero(weighted(ordered.getFirst(), inFirst.score()));
    for (int i = 1; i < ordered.size(); i++) {
      Input input = ordered.get(i);
      Double other = input.set.score(inFirst.member());
      if (other != null) {
        score = aggregate.of(score, weighted(input, other));
      } else if (!input.set.hasMissingPages()) {
        // The member is certainly absent. If a B+tree page was not loaded, the loop continues
        // instead, to request the other inputs' pages before the command is rerun.
        return null;
      }
    }
    return score;
  }

  /** Computes the difference. Each step iterates over the smaller of input and result so far. */
  ScoredList difference() {
    Operand first = inputs.getFirst().set;
    List<Operand> others = inputs.stream().skip(1).map(Input::set).distinct().toList();
    if (others.contains(first)) {
      return new ScoredList();
    }
    limits.checkElementLimits(
        others.stream().mapToLong(other -> Math.min(other.size(), first.size())).sum(), 0);
    ScoredList result = first.range(0, first.size());
    if (!others.isEmpty()) {
      result.sortByMember();
    }
    BitSet removed = new BitSet();
    for (Operand other : others) {
      if (other.size() < result.size() - removed.cardinality() && other.bytes() <= first.bytes()) {
        other.forEach(
            0,
            other.size(),
            (member, score) -> {
              int index = Collections.binarySearch(result, new Scored(member, score), BY_MEMBER);
              if (index >= 0) {
                removed.set(index);
              }
            });
      } else {
        for (int i = removed.nextClearBit(0); i < result.size(); i = removed.nextClearBit(i + 1)) {
          removed.set(i, other.score(result.get(i).member()) != null);
        }
      }
    }
    result.removeIndexes(removed::get);
    return result;
  }

  private void checkLookupLimit(long members) {
    // The default limits bound time and memory, so every lookup counts. A command that exceeds them
    // is rerun with "large" limits, which bound only memory, so only the members count.
    limits.checkElementLimits(limits.isLarge() ? members : members * (inputs.size() - 1), 0);
  }

  /** Returns the inputs by ascending size, as in Redis, which affects the rounding of sums. */
  private List<Input> smallestFirst() {
    return inputs.stream().sorted(Comparator.comparingLong(input -> input.set.size())).toList();
  }

  private static double nanToZero(double score) {
    return Double.isNaN(score) ? 0 : score;
  }
}
