package dev.flotilla.redis.geo;

import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.DoubleText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * A geographic location in degrees. As in Redis, distances assume a spherical Earth. A point is
 * stored as a sorted set's score: the geohash of the smallest grid cell that contains it.
 */
record GeoPoint(double longitude, double latitude) {
  static final double EARTH_RADIUS_METERS = 6372797.560856;
  static final double MAX_LONGITUDE = 180;

  /** The latitude limit of the Web Mercator projection. */
  static final double MAX_LATITUDE = 85.05112878;

  private static final int REPLY_DECIMALS = 17;

  /** Parses a longitude and a latitude from the next two arguments. */
  static GeoPoint read(Options options) {
    double longitude = Arguments.parseDouble(options.next());
    double latitude = Arguments.parseDouble(options.next());
    if (Math.abs(longitude) > MAX_LONGITUDE || Math.abs(latitude) > MAX_LATITUDE) {
      throw new CommandError(
          "ERR invalid longitude,latitude pair "
              + formatForError(longitude)
              + ","
              + formatForError(latitude));
    }
    return new GeoPoint(longitude, latitude);
  }

  private static String formatForError(double degrees) {
    return Double.isInfinite(degrees) ? DoubleText.of(degrees) : round(degrees, 6).toPlainString();
  }

  private static BigDecimal round(double number, int decimals) {
    return new BigDecimal(number).setScale(decimals, RoundingMode.HALF_EVEN);
  }

  static GeoPoint ofScore(double score) {
    return GeoCell.ofScore(score).center();
  }

  long score() {
    return GeoCell.containing(this, GeoCell.MAX_PRECISION).firstScore();
  }

  /** Returns the great-circle distance in meters, computed with the haversine formula. */
  double metersTo(GeoPoint other) {
    double sinHalfLongitude =
        Math.sin((Math.toRadians(other.longitude) - Math.toRadians(longitude)) / 2);
    if (sinHalfLongitude == 0) {
      return metersToLatitude(other.latitude);
    }
    double from = Math.toRadians(latitude);
    double to = Math.toRadians(other.latitude);
    double sinHalfLatitude = Math.sin((to - from) / 2);
    double haversine =
        sinHalfLatitude * sinHalfLatitude
            + Math.cos(from) * Math.cos(to) * sinHalfLongitude * sinHalfLongitude;
    // Rounding can push the value above 1 for antipodal points.
    return 2 * EARTH_RADIUS_METERS * Math.asin(Math.min(1, Math.sqrt(haversine)));
  }

  double metersToLatitude(double other) {
    return EARTH_RADIUS_METERS * Math.abs(Math.toRadians(other) - Math.toRadians(latitude));
  }

  Reply reply() {
    return Reply.array(coordinate(longitude), coordinate(latitude));
  }

  private static Reply coordinate(double degrees) {
    String text = round(degrees, REPLY_DECIMALS).stripTrailingZeros().toPlainString();
    // A bulk string in RESP2, and a double in RESP3.
    return new Reply.Versioned(Reply.bulk(text), Reply.real(Double.parseDouble(text)));
  }
}
