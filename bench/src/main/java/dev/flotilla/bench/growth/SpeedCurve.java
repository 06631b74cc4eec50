package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTurn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.IntStream;

/** How the rate of a new cluster grows under load. */
record SpeedCurve(List<SpeedCurve.Slice> slices) {
  private static final int SLICE_SECONDS = 3;

  /**
   * @param endSeconds since the load began
   */
  record Slice(double endSeconds, double perSecond, long failures) {}

  /** Runs the load for these seconds, or until it has reached the goal. */
  static SpeedCurve measure(Reading.Generator load, double seconds, double goal)
      throws IOException, InterruptedException {
    SpeedCurve curve = new SpeedCurve(new ArrayList<>());
    long startNanos = System.nanoTime();
    do {
      Reading slice = load.run(SLICE_SECONDS);
      curve.slices.add(
          new Slice((System.nanoTime() - startNanos) / 1e9, slice.perSecond(), slice.failures()));
    } while (curve.seconds() < seconds && curve.secondsUntil(goal).isEmpty());
    return curve;
  }

  /** The middle of the first two slices that average the rate, because one alone may be lucky. */
  OptionalDouble secondsUntil(double perSecond) {
    return IntStream.range(0, slices.size() - 1)
        .filter(i -> (slices.get(i).perSecond + slices.get(i + 1).perSecond) / 2 >= perSecond)
        .mapToDouble(i -> slices.get(i).endSeconds)
        .findFirst();
  }

  /** The slices up to the goal, as one turn. */
  Reading until(double goal) {
    OptionalDouble reached = secondsUntil(goal);
    double seconds = reached.orElse(seconds());
    List<Slice> before = slices.stream().filter(slice -> slice.endSeconds <= seconds).toList();
    Reading reading =
        new Reading(
                before.stream().mapToDouble(Slice::perSecond).average().orElseThrow(),
                seconds,
                0,
                0,
                0,
                before.stream().mapToLong(Slice::failures).sum())
            .with(GrowthTurn.TO_FULL_SPEED, seconds);
    return reached.isPresent() ? reading : reading.with(GrowthTurn.GAVE_UP, 1);
  }

  List<Long> rates() {
    return slices.stream().map(slice -> Math.round(slice.perSecond)).toList();
  }

  private double seconds() {
    return slices.getLast().endSeconds;
  }
}
