package dev.flotilla.redis.geo;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The search area of a GEO query: a circle or a box around a center point. Sizes are in meters, and
 * for a circle, both {@code halfWidth} and {@code halfHeight} are the radius.
 */
record GeoArea(GeoPoint center, boolean isBox, double halfWidth, double halfHeight) {
  /** Half the length of the equator in the Mercator projection. */
  private static final double MERCATOR_MAX_METERS = 20037726.37;

  /** The east and north offsets of a cell and its neighbours, in Redis's order of results. */
  private static final int[][] NEIGHBOURS = {
    {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
  };

  static GeoArea circle(GeoPoint center, double radius) {
    return new GeoArea(center, /* isBox= */ false, radius, radius);
  }

  /** Returns the distance in meters from the center to the farthest point of the area. */
  double boundingRadius() {
    return isBox ? Math.hypot(halfWidth, halfHeight) : halfWidth;
  }

  /** Returns the point's distance from the center in meters, or a negative number if outside. */
  double distanceIfInside(GeoPoint point) {
    if (!isBox) {
      double distance = center.metersTo(point);
      return distance > halfWidth ? -1 : distance;
    }
    boolean outside =
        point.metersToLatitude(center.latitude()) > halfHeight
            || point.metersTo(new GeoPoint(center.longitude(), point.latitude())) > halfWidth;
    return outside ? -1 : center.metersTo(point);
  }

  /** Returns the center's geohash cell, and the neighbouring cells that the area may overlap. */
  Set<GeoCell> cells() {
    double height = Math.toDegrees(halfHeight / GeoPoint.EARTH_RADIUS_METERS);
    // The area spans the most degrees of longitude at the edge nearest to the pole.
    double longitudeScale = Math.cos(Math.toRadians(Math.abs(center.latitude()) + height));
    double width = Math.toDegrees(halfWidth / GeoPoint.EARTH_RADIUS_METERS / longitudeScale);
    double north = center.latitude() + height;
    double south = center.latitude() - height;
    double east = center.longitude() + width;
    double west = center.longitude() - width;

    GeoCell middle = GeoCell.containing(center, precision());
    if (middle.precision() > 1
        && (middle.neighbour(0, 1).north() < north
            || middle.neighbour(0, -1).south() > south
            || middle.neighbour(1, 0).east() < east
            || middle.neighbour(-1, 0).west() > west)) {
      middle = GeoCell.containing(center, middle.precision() - 1);
    }
    Set<GeoCell> cells = new LinkedHashSet<>();
    for (int[] offset : NEIGHBOURS) {
      boolean isOutside =
          (offset[0] > 0 && middle.east() > east)
              || (offset[0] < 0 && middle.west() < west)
              || (offset[1] > 0 && middle.north() > north)
              || (offset[1] < 0 && middle.south() < south);
      if (!isOutside || middle.precision() == 1) {
        cells.add(middle.neighbour(offset[0], offset[1]));
      }
    }
    return cells;
  }

  /**
   * Returns the geohash precision, in bits per axis, at which a cell is about as wide as the area.
   * Cells are narrower near the poles.
   */
  private int precision() {
    if (boundingRadius() == 0) {
      return GeoCell.MAX_PRECISION;
    }
    double latitude = Math.abs(center.latitude());
    int precision = latitude > 80 ? -3 : latitude > 66 ? -2 : -1;
    for (double meters = boundingRadius();
        meters < MERCATOR_MAX_METERS && precision < GeoCell.MAX_PRECISION;
        meters *= 2) {
      precision++;
    }
    return Math.max(1, precision);
  }
}
