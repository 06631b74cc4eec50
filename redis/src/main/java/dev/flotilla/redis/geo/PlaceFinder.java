package dev.flotilla.redis.geo;

import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.List;

/** Finds the members of one sorted set that lie in an area. */
final class PlaceFinder {
  /** So many members are read at once rather than in steps. */
  private static final int FEW = 1024;

  /** The work for one member's distance, as so many bytes. */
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

  /** The first so many that it meets. It reads further ahead the longer that takes. */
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
   * At least the nearest so many, in no order. In a crowded area it looks into growing circles, so
   * that the ten nearest of a million places do not cost a million.
   */
  List<Place> nearest(long count) {
    long enough = FEW + 8 * Math.min(count, JobLimits.ORDINARY_ELEMENTS);
    if (size(ranks(area)) <= enough) {
      return all();
    }
    // Cells cover a circle reliably only while it is small, and far from the poles.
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

  /** The area's places in the cells of another. */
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
