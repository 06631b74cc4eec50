package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/**
 * Draws each integer i from 0 with a probability proportional to {@code 1 / (i + 1)^0.99}: the skew
 * of YCSB. Uses rejection-inversion, which is exact, takes constant time and needs no sums (Hörmann
 * and Derflinger, "Rejection-inversion to generate variates from monotone discrete distributions",
 * 1996): a point under the curve {@code x^-0.99} is drawn, and rounded to a number if it lies in
 * that number's acceptance region.
 */
record Zipfian(SplittableRandom random) {
  private static final double THETA = 0.99;

  /**
   * @param count how many numbers there are, 1 or more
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
