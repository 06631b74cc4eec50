package dev.flotilla.redis.geo;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The search area of a GEO query: a circle or a box around a center point.
 *
 * @param halfWidth half of the width in meters; for a circle, both this and {@code halfHeight} are
 *     the radius
 */
record GeoArea(GeoPoint center, boolean isBox, double halfWidth, double halfHeight) {
  /** Half the length of the equator in the Mercator projection. */
  private static final double MAP_METERS = 20037726.37;

  /**
   * The east and north offsets of a geohash cell and its eight neighbours, in the order in which
   * Redis returns their members.
   */
  private static final int[][] NEIGHBOURS = {
    {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
  };

  static GeoArea circle(GeoPoint center, double radius) {
    return new GeoArea(center, false, radius, radius);
  }

  /** Returns the distance in meters from the center to the farthest point of the area. */
  double reach() {
    return isBox ? Math.hypot(halfWidth, halfHeight) : halfWidth;
  }

  /**
   * Returns the distance in meters from the center to the point, or a negative number if the point
   * is outside the area.
   */
  double distanceInside(GeoPoint place) {
    if (!isBox) {
      double distance = center.metersTo(place);
      return distance > halfWidth ? -1 : distance;
    }
    boolean outside =
        place.metersToLatitude(center.latitude()) > halfHeight
            || place.metersTo(new GeoPoint(center.longitude(), place.latitude())) > halfWidth;
    return outside ? -1 : center.metersTo(place);
  }

  /**
   * Returns the geohash cell that contains the center, and the neighbouring cells that the area may
   * overlap.
   */
  Set<GeoCell> cells() {
    double height = Math.toDegrees(halfHeight / GeoPoint.EARTH_RADIUS_METERS);
    // The area spans the most degrees of longitude at the edge nearest to the pole.
    double shrinking = Math.cos(Math.toRadians(Math.abs(center.latitude()) + height));
    double width = Math.toDegrees(halfWidth / GeoPoint.EARTH_RADIUS_METERS / shrinking);
    double north = center.latitude() + height;
    double south = center.latitude() - height;
    double east = center.longitude() + width;
    double west = center.longitude() - width;

    GeoCell middle = GeoCell.around(center, halvings());
    if (middle.halvings() > 1
        && (middle.moved(0, 1).north() < north
            || middle.moved(0, -1).south() > south
            || middle.moved(1, 0).east() < east
            || middle.moved(-1, 0).west() > west)) {
      middle = GeoCell.around(center, middle.halvings() - 1);
    }
    Set<GeoCell> cells = new LinkedHashSet<>();
    for (int[] step : NEIGHBOURS) {
      boolean isBeyond =
          (step[0] > 0 && middle.east() > east)
              || (step[0] < 0 && middle.west() < west)
              || (step[1] > 0 && middle.north() > north)
              || (step[1] < 0 && middle.south() < south);
      if (!isBeyond || middle.halvings() == 1) {
        cells.add(middle.moved(step[0], step[1]));
      }
    }
    return cells;
  }

  /**
   * Returns the geohash precision, in bits per axis, at which a cell is about as wide as the area.
   * Cells are narrower near the poles.
   */
  private int halvings() {
    if (reach() == 0) {
      return GeoCell.FINEST;
    }
    double latitude = Math.abs(center.latitude());
    int halvings = latitude > 80 ? -3 : latitude > 66 ? -2 : -1;
    for (double meters = reach(); meters < MAP_METERS && halvings < GeoCell.FINEST; meters *= 2) {
      halvings++;
    }
    return Math.max(1, halvings);
  }
}
