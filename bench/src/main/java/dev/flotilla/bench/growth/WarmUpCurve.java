package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTrial;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.IntStream;

/** The throughput of a newly started cluster over time, measured in consecutive time slices. */
record WarmUpCurve(List<WarmUpCurve.Slice> slices) {
  private static final int SLICE_SECONDS = 3;

  /**
   * The result of one time slice.
   *
   * @param endSeconds the end of the slice, relative to the start of the load
   */
  record Slice(double endSeconds, double perSecond, long failures) {}

  /**
   * Runs the load for the given time, or until its throughput reaches {@code goal} operations per
   * second.
   */
  static WarmUpCurve measure(Reading.Generator load, double seconds, double goal)
      throws IOException, InterruptedException {
    WarmUpCurve curve = new WarmUpCurve(new ArrayList<>());
    long startNanos = System.nanoTime();
    do {
      Reading slice = load.run(SLICE_SECONDS);
      curve.slices.add(
          new Slice((System.nanoTime() - startNanos) / 1e9, slice.perSecond(), slice.failures()));
    } while (curve.seconds() < seconds && curve.secondsUntil(goal).isEmpty());
    return curve;
  }

  /**
   * Returns the time at which the rate was reached: the midpoint of the first two consecutive
   * slices whose average reaches it. A single slice could be an outlier.
   */
  OptionalDouble secondsUntil(double perSecond) {
    return IntStream.range(0, slices.size() - 1)
        .filter(i -> (slices.get(i).perSecond + slices.get(i + 1).perSecond) / 2 >= perSecond)
        .mapToDouble(i -> slices.get(i).endSeconds)
        .findFirst();
  }

  /** Summarizes the slices until the goal was reached, or all slices if it never was. */
  Reading summarizeUntil(double goal) {
    OptionalDouble reached = secondsUntil(goal);
    double seconds = reached.orElse(seconds());
    List<Slice> before = slices.stream().filter(slice -> slice.endSeconds <= seconds).toList();
    // The zeros are the unmeasured lead-in time and the latency percentiles, which are not tracked.
    Reading reading =
        new Reading(
                before.stream().mapToDouble(Slice::perSecond).average().orElseThrow(),
                seconds,
                0,
                0,
                0,
                before.stream().mapToLong(Slice::failures).sum())
            .withDetail(GrowthTrial.SECONDS_TO_FULL_SPEED, seconds);
    return reached.isPresent()
        ? reading
        : reading.withDetail(GrowthTrial.FULL_SPEED_NOT_REACHED, 1);
  }

  List<Long> rates() {
    return slices.stream().map(slice -> Math.round(slice.perSecond)).toList();
  }

  private double seconds() {
    return slices.getLast().endSeconds;
  }
}
