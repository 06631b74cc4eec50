package dev.flotilla.redis.geo;

/**
 * A cell of the geohash grid. A geohash interleaves the bits of the column (from the west) and the
 * row (from the south), so the points in a cell have a contiguous range of sorted-set scores. The
 * precision is the number of bits per axis.
 */
record GeoCell(long column, long row, int precision) {
  /** The highest precision. The resulting 52-bit geohash is exactly representable as a score. */
  static final int MAX_PRECISION = 26;

  private static final long ROW_BITS = 0x5555555555555555L;
  private static final String BASE32_ALPHABET = "0123456789bcdefghjkmnpqrstuvwxyz";

  static GeoCell containing(GeoPoint point, int precision) {
    return containing(point, precision, GeoPoint.MAX_LATITUDE);
  }

  private static GeoCell containing(GeoPoint point, int precision, double maxLatitude) {
    return new GeoCell(
        index(point.longitude(), GeoPoint.MAX_LONGITUDE, precision),
        index(point.latitude(), maxLatitude, precision),
        precision);
  }

  private static long index(double degrees, double max, int precision) {
    return (long) Math.scalb((degrees + max) / (2 * max), precision);
  }

  static GeoCell ofScore(double score) {
    long hash = (long) score;
    return new GeoCell(
        Long.compress(hash, ~ROW_BITS), Long.compress(hash, ROW_BITS), MAX_PRECISION);
  }

  /**
   * Returns the standard base-32 geohash, whose latitude range extends to the poles. As in Redis,
   * the last character is always '0'.
   */
  static String toGeohashString(GeoPoint point) {
    long hash = containing(point, MAX_PRECISION, 90).hash();
    StringBuilder text = new StringBuilder();
    for (int shift = 2 * MAX_PRECISION - 5; shift >= 0; shift -= 5) {
      text.append(BASE32_ALPHABET.charAt((int) (hash >> shift) & 31));
    }
    return text.append('0').toString();
  }

  private long hash() {
    return Long.expand(column, ~ROW_BITS) | Long.expand(row, ROW_BITS);
  }

  long firstScore() {
    return hash() << (2 * (MAX_PRECISION - precision));
  }

  /** Returns the exclusive upper bound of the scores in this cell. */
  long endScore() {
    return (hash() + 1) << (2 * (MAX_PRECISION - precision));
  }

  /** Returns the cell at the given offset, wrapping around at the edges of the map. */
  GeoCell neighbour(int east, int north) {
    long mask = (1L << precision) - 1;
    return new GeoCell(
        east == 0 ? column : (column + east) & mask,
        north == 0 ? row : (row + north) & mask,
        precision);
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
    return Math.scalb((double) index, -precision) * (2 * max) - max;
  }

  GeoPoint center() {
    return new GeoPoint(
        Math.min((west() + east()) / 2, GeoPoint.MAX_LONGITUDE),
        Math.min((south() + north()) / 2, GeoPoint.MAX_LATITUDE));
  }
}
