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
 * the geohash cells that cover it. The methods throw {@link NotReadYet} if pages are missing.
 */
final class PlaceFinder {
  /** The number of members that is small enough to read in one step instead of incrementally. */
  private static final int SMALL_SCAN_SIZE = 1024;

  /** The CPU cost of computing one distance, as an equivalent number of bytes processed. */
  private static final int DISTANCE_COST = 32;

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
    return scanCells(area);
  }

  /** Returns the first {@code count} matches of a scan, whose read-ahead grows as it proceeds. */
  List<Place> any(long count) {
    List<Place> found = new ArrayList<>();
    long step = Math.min(count, SMALL_SCAN_SIZE);
    for (IndexRange range : rankRanges(area)) {
      while (range.length() > 0 && found.size() < count) {
        examine(range.take(step, /* backwards= */ false), found);
        requireLoaded();
        range = range.skip(step, /* backwards= */ false);
        step = Math.min(2 * step, 64L * SMALL_SCAN_SIZE);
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
    // The count is capped at the default limit on the elements that a job may return.
    long maxCandidates = SMALL_SCAN_SIZE + 8 * Math.min(count, JobLimits.ORDINARY_ELEMENTS);
    if (size(rankRanges(area)) <= maxCandidates) {
      return all();
    }
    // The cells reliably cover a circle only if the circle is small and far from the poles.
    double maxReliableRadius =
        area.center().metersToLatitude(Math.copySign(90, area.center().latitude())) / 4;
    double limit = Math.min(area.boundingRadius(), maxReliableRadius);
    double radius = limit / 2;
    while (radius > 1 && size(rankRanges(GeoArea.circle(area.center(), radius))) > maxCandidates) {
      radius /= 4;
    }
    for (; radius > 0 && radius < limit; radius *= 2) {
      List<Place> found = scanCells(GeoArea.circle(area.center(), radius));
      double currentRadius = radius;
      found.removeIf(place -> place.distance > currentRadius);
      if (found.size() >= count) {
        return found;
      }
    }
    return all();
  }

  /** Returns the members of the search area that are in the cells covering {@code subArea}. */
  private List<Place> scanCells(GeoArea subArea) {
    List<IndexRange> ranges = rankRanges(subArea);
    context.limits().checkElementLimits(size(ranges), 0);
    examined = 0;
    examinedBytes = 0;
    List<Place> found = new ArrayList<>();
    ranges.forEach(range -> examine(range, found));
    requireLoaded();
    return found;
  }

  /** Returns the ranks in the set of each covering cell's members. End scores are exclusive. */
  private List<IndexRange> rankRanges(GeoArea subArea) {
    List<IndexRange> ranges = new ArrayList<>();
    for (GeoCell cell : subArea.cells()) {
      ranges.add(
          IndexRange.between(
              set.countBelow((double) cell.firstScore(), /* orEqual= */ false),
              set.countBelow((double) cell.endScore(), /* orEqual= */ false)));
    }
    requireLoaded();
    return ranges;
  }

  private static long size(List<IndexRange> ranges) {
    return ranges.stream().mapToLong(IndexRange::length).sum();
  }

  private void examine(IndexRange range, List<Place> found) {
    context.chargeWork(range.length() * DISTANCE_COST);
    for (Scored scored : set.range(range.from(), range.to())) {
      examinedBytes += scored.member().size();
      context.limits().checkElementLimits(++examined, examinedBytes);
      double distance = area.distanceIfInside(GeoPoint.ofScore(scored.score()));
      if (distance >= 0) {
        found.add(new Place(scored, distance));
      }
    }
  }

  private void requireLoaded() {
    if (set.hasMissingPages()) {
      throw NotReadYet.INSTANCE;
    }
  }
}
