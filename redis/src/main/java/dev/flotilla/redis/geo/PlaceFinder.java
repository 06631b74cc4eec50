package dev.flotilla.redis.geo;

import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the members of a sorted set that are located in an area, by scanning the score ranges of
 * the geohash cells that cover the area. The methods throw {@link NotReadYet} if pages of the set
 * must first be loaded, after which the command runs again.
 */
final class PlaceFinder {
  /** The number of members that is small enough to read in one step instead of incrementally. */
  private static final int FEW = 1024;

  /**
   * The CPU cost of computing one distance. A command's work is measured as an equivalent number of
   * bytes processed.
   */
  private static final int PLACE_COST = 32;

  /** A member, and its distance from the center in meters. */
  record Place(Scored scored, double distance) {}

  private final CommandContext context;
  private final TreeZSet set;
  private final GeoArea area;
  private long examined;
  private long examinedBytes;

  PlaceFinder(CommandContext context, TreeZSet set, GeoArea area) {
    this.context = context;
    this.set = set;
    this.area = area;
  }

  List<Place> all() {
    return within(area);
  }

  /**
   * Returns the first {@code count} matches that the scan finds. The read-ahead grows as the scan
   * proceeds.
   */
  List<Place> any(long count) {
    List<Place> found = new ArrayList<>();
    long step = Math.min(count, FEW);
    for (IndexRange range : ranks(area)) {
      while (range.length() > 0 && found.size() < count) {
        examine(range.take(step, false), found);
        requireRead();
        range = range.skip(step, false);
        step = Math.min(2 * step, 64L * FEW);
      }
    }
    return found.subList(0, (int) Math.min(count, found.size()));
  }

  /**
   * Returns an unordered list that includes the {@code count} nearest matches. A dense area is
   * searched in circles of growing radius, so that finding the ten nearest of a million members
   * does not examine them all.
   */
  List<Place> nearest(long count) {
    long enough = FEW + 8 * Math.min(count, JobLimits.ORDINARY_ELEMENTS);
    if (size(ranks(area)) <= enough) {
      return all();
    }
    // The cells reliably cover a circle only if the circle is small and far from the poles.
    double widest = area.center().metersToLatitude(Math.copySign(90, area.center().latitude())) / 4;
    double limit = Math.min(area.reach(), widest);
    double radius = limit / 2;
    while (radius > 1 && size(ranks(GeoArea.circle(area.center(), radius))) > enough) {
      radius /= 4;
    }
    for (; radius > 0 && radius < limit; radius *= 2) {
      List<Place> found = within(GeoArea.circle(area.center(), radius));
      double inside = radius;
      found.removeIf(place -> place.distance > inside);
      if (found.size() >= count) {
        return found;
      }
    }
    return all();
  }

  /** Returns the members of the search area that are in the cells covering {@code part}. */
  private List<Place> within(GeoArea part) {
    List<IndexRange> ranges = ranks(part);
    context.limits().requireElements(size(ranges), 0);
    examined = 0;
    examinedBytes = 0;
    List<Place> found = new ArrayList<>();
    ranges.forEach(range -> examine(range, found));
    requireRead();
    return found;
  }

  private List<IndexRange> ranks(GeoArea part) {
    List<IndexRange> ranges = new ArrayList<>();
    for (GeoCell cell : part.cells()) {
      ranges.add(
          IndexRange.between(
              set.countBelow((double) cell.firstScore(), false),
              set.countBelow((double) cell.endScore(), false)));
    }
    requireRead();
    return ranges;
  }

  private static long size(List<IndexRange> ranges) {
    return ranges.stream().mapToLong(IndexRange::length).sum();
  }

  private void examine(IndexRange range, List<Place> found) {
    context.charge(range.length() * PLACE_COST);
    for (Scored scored : set.range(range.from(), range.to())) {
      examinedBytes += scored.member().size();
      context.limits().requireElements(++examined, examinedBytes);
      double distance = area.distanceInside(GeoPoint.ofScore(scored.score()));
      if (distance >= 0) {
        found.add(new Place(scored, distance));
      }
    }
  }

  private void requireRead() {
    if (set.incomplete()) {
      throw NotReadYet.INSTANCE;
    }
  }
}
