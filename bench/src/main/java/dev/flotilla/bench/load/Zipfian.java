package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/**
 * Samples a Zipf distribution with YCSB's skew: the probability of each integer {@code i >= 0} is
 * proportional to {@code 1 / (i + 1)^0.99}. The sampler uses rejection-inversion, which is exact,
 * takes constant time and needs no precomputed sums (Hörmann and Derflinger, "Rejection-inversion
 * to generate variates from monotone discrete distributions", 1996). A point under the curve {@code
 * x^-0.99} is drawn, and rounded to an integer if it is within that integer's acceptance region.
 */
record Zipfian(SplittableRandom random) {
  private static final double THETA = 0.99;

  /**
   * Returns a number from 0 (inclusive) to {@code count} (exclusive), where {@code count} is at
   * least 1.
   */
  long next(long count) {
    // The first number gets an area of exactly 1, so it is never rejected.
    double begin = areaUpTo(1.5) - 1;
    double end = areaUpTo(count + 0.5);
    while (true) {
      double area = end - random.nextDouble() * (end - begin);
      long number = Math.clamp(Math.round(inverse(area)), 1, count);
      if (area >= areaUpTo(number + 0.5) - Math.pow((double) number, -THETA)) {
        return number - 1;
      }
    }
  }

  private static double areaUpTo(double x) {
    return Math.pow(x, 1 - THETA) / (1 - THETA);
  }

  private static double inverse(double area) {
    return Math.pow(area * (1 - THETA), 1 / (1 - THETA));
  }
}
