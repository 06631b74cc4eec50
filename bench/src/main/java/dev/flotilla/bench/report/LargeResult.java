package dev.flotilla.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The result of {@code bench/run large}, which measures one group first with a tenth of the keys
 * and then with all of them.
 *
 * @param failure the reason why the run ended early, or empty if it completed
 */
public record LargeResult(Setup setup, List<Step> steps, String failure) {
  /** The ratio of the second data size to the first. */
  static final int SIZE_FACTOR = 10;

  /**
   * The phases that run at each data size, in order. {@code COUNT} lists all keys, and {@code COPY}
   * replicates the data to a new member.
   */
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
   * The parameters of a run.
   *
   * @param dataBytes the total size of all keys and values, without replication
   * @param hardCap whether a cgroup enforced the memory limit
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
   * The measurements of one phase at one data size.
   *
   * @param cpuSeconds the total CPU time of all nodes and the balancer
   * @param writtenBytes the total disk writes of all nodes and the balancer
   * @param nodePeakBytes the peak resident memory of any node so far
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
    return find(phase, setup.keys / SIZE_FACTOR);
  }

  /**
   * Returns a phase's measurements at the full size. The full load continues from the first tenth,
   * so the two load steps are summed.
   */
  Optional<Step> atFullSize(Phase phase) {
    Optional<Step> step = find(phase, setup.keys);
    if (phase != Phase.LOAD) {
      return step;
    }
    return step.flatMap(second ->
        atTenth(phase)
            .map(first ->
                new Step(
                    phase,
                    second.keys,
                    first.seconds + second.seconds,
                    first.cpuSeconds + second.cpuSeconds,
                    first.writtenBytes + second.writtenBytes,
                    second.nodePeakBytes,
                    second.balancerPeakBytes)));
  }

  private Optional<Step> find(Phase phase, int keys) {
    return steps.stream().filter(step -> step.phase == phase && step.keys == keys).findFirst();
  }

  /**
   * Returns the violated expectations: the run must complete, stay within its memory, and scale at
   * most linearly. Scaling is judged by CPU time, which other activity on the machine affects far
   * less than elapsed time.
   */
  public List<String> violations() {
    List<String> violations = new ArrayList<>();
    if (!failure.isEmpty()) {
      violations.add("the run ended early: " + failure);
    }
    long peak =
        steps.stream()
            .mapToLong(step -> Math.max(step.nodePeakBytes, step.balancerPeakBytes))
            .max()
            .orElse(0);
    if (peak >= (long) setup.memoryMib << 20) {
      violations.add("a process had " + (peak >> 20) + " MiB resident");
    }
    for (Phase phase : Phase.values()) {
      Optional<Step> tenth = atTenth(phase);
      Optional<Step> full = atFullSize(phase);
      if (tenth.isEmpty() || full.isEmpty()) {
        if (failure.isEmpty()) {
          violations.add("the phase " + phase.label() + " is missing");
        }
      } else if (full.get().cpuSeconds > SIZE_FACTOR * tenth.get().cpuSeconds) {
        violations.add("the CPU time of the phase " + phase.label() + " grew faster than the keys");
      }
    }
    return violations;
  }
}
