package dev.flotilla.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One run of {@code bench/large/run}.
 *
 * @param failure why the run ended early; empty if it did not
 */
public record LargeResult(Setup setup, List<Step> steps, String failure) {
  /** The second size is this many times the first. */
  static final int GROWTH = 10;

  /** What is done at each size, in order. */
  public enum Phase {
    LOAD,
    RESTART,
    READ,
    COUNT,
    COPY;

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * @param dataBytes of all keys and values, once
   */
  public record Setup(
      String commit,
      String date,
      String machine,
      int keys,
      int valueBytes,
      long dataBytes,
      int replicas,
      int memoryMib,
      boolean hardCap) {}

  /**
   * One phase at one size.
   *
   * @param cpuSeconds of all nodes and the balancer, like the written bytes
   * @param nodePeakBytes the highest resident memory that any node has had so far
   */
  public record Step(
      Phase phase,
      int keys,
      double seconds,
      double cpuSeconds,
      long writtenBytes,
      long nodePeakBytes,
      long balancerPeakBytes) {}

  Optional<Step> atTenth(Phase phase) {
    return find(phase, setup.keys / GROWTH);
  }

  /** The full size's load went on from the tenth, which therefore counts towards it. */
  Optional<Step> atFullSize(Phase phase) {
    Optional<Step> step = find(phase, setup.keys);
    if (phase != Phase.LOAD) {
      return step;
    }
    return step.flatMap(rest ->
        atTenth(phase)
            .map(first ->
                new Step(
                    phase,
                    rest.keys,
                    first.seconds + rest.seconds,
                    first.cpuSeconds + rest.cpuSeconds,
                    first.writtenBytes + rest.writtenBytes,
                    rest.nodePeakBytes,
                    rest.balancerPeakBytes)));
  }

  private Optional<Step> find(Phase phase, int keys) {
    return steps.stream().filter(step -> step.phase == phase && step.keys == keys).findFirst();
  }

  /**
   * What does not hold. Growth is judged by processor time, which other work on the machine changes
   * far less than it changes the elapsed time.
   */
  public List<String> violations() {
    List<String> found = new ArrayList<>();
    if (!failure.isEmpty()) {
      found.add("the run ended early: " + failure);
    }
    long peak =
        steps.stream()
            .mapToLong(step -> Math.max(step.nodePeakBytes, step.balancerPeakBytes))
            .max()
            .orElse(0);
    if (peak >= (long) setup.memoryMib << 20) {
      found.add("a process had " + (peak >> 20) + " MiB resident");
    }
    for (Phase phase : Phase.values()) {
      Optional<Step> tenth = atTenth(phase);
      Optional<Step> full = atFullSize(phase);
      if (tenth.isEmpty() || full.isEmpty()) {
        if (failure.isEmpty()) {
          found.add("the phase " + phase.label() + " is missing");
        }
      } else if (full.get().cpuSeconds > GROWTH * tenth.get().cpuSeconds) {
        found.add(
            "the processor time of the phase " + phase.label() + " grew faster than the keys");
      }
    }
    return found;
  }
}
