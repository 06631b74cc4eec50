package dev.flotilla.redis.geo;

/**
 * A rectangle of the grid that halves the map so many times in both directions. Its geohash takes
 * turns between the bits of the column and the row, so the places in it have one range of scores.
 *
 * @param column from the west
 * @param row from the south
 */
record GeoCell(long column, long row, int halvings) {
  /** Its 52 bits fit a score exactly. */
  static final int FINEST = 26;

  private static final long ROW_BITS = 0x5555555555555555L;
  private static final String LETTERS = "0123456789bcdefghjkmnpqrstuvwxyz";

  static GeoCell around(GeoPoint point, int halvings) {
    return around(point, halvings, GeoPoint.MAX_LATITUDE);
  }

  private static GeoCell around(GeoPoint point, int halvings, double maxLatitude) {
    return new GeoCell(
        index(point.longitude(), GeoPoint.MAX_LONGITUDE, halvings),
        index(point.latitude(), maxLatitude, halvings),
        halvings);
  }

  private static long index(double degrees, double max, int halvings) {
    return (long) Math.scalb((degrees + max) / (2 * max), halvings);
  }

  static GeoCell ofScore(double score) {
    long hash = (long) score;
    return new GeoCell(Long.compress(hash, ~ROW_BITS), Long.compress(hash, ROW_BITS), FINEST);
  }

  /** The public form of a geohash, whose map reaches the poles. Redis ends it with a zero. */
  static String text(GeoPoint point) {
    long hash = around(point, FINEST, 90).hash();
    StringBuilder text = new StringBuilder();
    for (int shift = 2 * FINEST - 5; shift >= 0; shift -= 5) {
      text.append(LETTERS.charAt((int) (hash >> shift) & 31));
    }
    return text.append('0').toString();
  }

  private long hash() {
    return Long.expand(column, ~ROW_BITS) | Long.expand(row, ROW_BITS);
  }

  long firstScore() {
    return hash() << (2 * (FINEST - halvings));
  }

  /** The first score beyond it. */
  long endScore() {
    return (hash() + 1) << (2 * (FINEST - halvings));
  }

  /** So many cells to the east and to the north. The map's edges wrap around. */
  GeoCell moved(int east, int north) {
    long mask = (1L << halvings) - 1;
    return new GeoCell(
        east == 0 ? column : (column + east) & mask,
        north == 0 ? row : (row + north) & mask,
        halvings);
  }

  double west() {
    return edge(column, GeoPoint.MAX_LONGITUDE);
  }

  double east() {
    return edge(column + 1, GeoPoint.MAX_LONGITUDE);
  }

  double south() {
    return edge(row, GeoPoint.MAX_LATITUDE);
  }

  double north() {
    return edge(row + 1, GeoPoint.MAX_LATITUDE);
  }

  private double edge(long index, double max) {
    return Math.scalb((double) index, -halvings) * (2 * max) - max;
  }

  GeoPoint center() {
    return new GeoPoint(
        Math.min((west() + east()) / 2, GeoPoint.MAX_LONGITUDE),
        Math.min((south() + north()) / 2, GeoPoint.MAX_LATITUDE));
  }
}
