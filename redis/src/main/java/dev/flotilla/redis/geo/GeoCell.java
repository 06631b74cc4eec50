package dev.flotilla.redis.geo;

/**
 * A cell of the geohash grid. A geohash interleaves the bits of the column and the row, so the
 * points in a cell have a contiguous range of sorted-set scores.
 *
 * @param column the column, counted from the west
 * @param row the row, counted from the south
 * @param halvings the number of bits per axis
 */
record GeoCell(long column, long row, int halvings) {
  /** The highest precision. The resulting 52-bit geohash is exactly representable as a score. */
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

  /**
   * Returns the standard base-32 geohash, whose latitude range extends to the poles. As in Redis,
   * the last character is always '0'.
   */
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

  /** Returns the exclusive upper bound of the scores in this cell. */
  long endScore() {
    return (hash() + 1) << (2 * (FINEST - halvings));
  }

  /**
   * Returns the cell at the given offset to the east and the north, wrapping around at the edges of
   * the map.
   */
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
