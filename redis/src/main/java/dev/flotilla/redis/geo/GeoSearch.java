package dev.flotilla.redis.geo;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.geo.PlaceFinder.Place;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.zset.ZSetResults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses and executes one call of GEOSEARCH, GEOSEARCHSTORE or a GEORADIUS variant. */
final class GeoSearch {
  /**
   * The way a command specifies its center and area: positionally with coordinates (GEORADIUS),
   * positionally with a member (GEORADIUSBYMEMBER), or with options (GEOSEARCH).
   */
  enum Form {
    AROUND_POINT,
    AROUND_MEMBER,
    AREA_IN_OPTIONS
  }

  private enum Origin {
    FROMMEMBER,
    FROMLONLAT
  }

  private enum Shape {
    BYRADIUS,
    BYBOX
  }

  private enum Order {
    ASC,
    DESC
  }

  /** The CPU cost of formatting one pair of coordinates, as an equivalent number of bytes. */
  private static final int COORDINATES_COST = 256;

  private final CommandContext context;
  private final Form form;
  private final boolean mayStore;
  private final Options options;

  /** The sorted set to search, whose scores are geohashes. */
  private final TreeZSet set;

  private @Nullable ByteString destination;
  private @Nullable Origin origin;
  private GeoPoint center = new GeoPoint(0, 0);
  private @Nullable Shape shape;
  private double halfWidth;
  private double halfHeight;
  private GeoUnit unit = GeoUnit.M;
  private @Nullable Order order;

  /** The maximum number of results, or 0 for no limit. */
  private long count;

  private boolean any;
  private boolean withDistance;
  private boolean withHash;
  private boolean withCoordinates;
  private boolean storesDistance;

  private GeoSearch(
      CommandContext context, List<ByteString> arguments, Form form, boolean mayStore) {
    this.context = context;
    this.form = form;
    this.mayStore = mayStore;
    this.options = new Options(arguments, 1);
    this.destination = form == Form.AREA_IN_OPTIONS && mayStore ? options.next() : null;
    this.set = TreeZSet.open(context, options.next());
  }

  static CommandHandler handler(Form form, boolean mayStore) {
    return (context, arguments) -> {
      GeoSearch search = new GeoSearch(context, arguments, form, mayStore);
      search.parseArguments();
      search.validate(arguments.getFirst());
      return search.storeOrReply(search.find());
    };
  }

  private void parseArguments() {
    if (form == Form.AROUND_MEMBER && !set.exists()) {
      var _ = options.next(3); // Redis ignores the member, radius and unit if the key is absent.
    } else if (form != Form.AREA_IN_OPTIONS) {
      readCenter(form == Form.AROUND_POINT ? Origin.FROMLONLAT : Origin.FROMMEMBER);
      readShape(Shape.BYRADIUS);
    }
    while (options.hasNext()) {
      String option = options.keyword();
      switch (option) {
        case "WITHDIST" -> withDistance = true;
        case "WITHHASH" -> withHash = true;
        case "WITHCOORD" -> withCoordinates = true;
        case "ANY" -> any = true;
        case "ASC", "DESC" -> order = Order.valueOf(option);
        case "COUNT" -> readCount();
        case "STORE", "STOREDIST" -> readStore(option.equals("STOREDIST"));
        case "FROMMEMBER", "FROMLONLAT" ->
            readCenter(checkExclusive(origin, Origin.valueOf(option)));
        case "BYRADIUS", "BYBOX" -> readShape(checkExclusive(shape, Shape.valueOf(option)));
        default -> throw Errors.syntax();
      }
    }
  }

  /** Checks and returns an option that may be repeated, but not combined with its alternative. */
  private <E extends Enum<E>> E checkExclusive(@Nullable E earlier, E choice) {
    if (form != Form.AREA_IN_OPTIONS || (earlier != null && !earlier.equals(choice))) {
      throw Errors.syntax();
    }
    return choice;
  }

  private void readCount() {
    count = options.integer();
    if (count <= 0) {
      throw new CommandError("ERR COUNT must be > 0");
    }
  }

  private void readStore(boolean distances) {
    if (!mayStore || (form == Form.AREA_IN_OPTIONS && !distances)) {
      throw Errors.syntax();
    }
    destination = form == Form.AREA_IN_OPTIONS ? destination : options.next();
    storesDistance = distances;
  }

  private void readCenter(Origin given) {
    origin = given;
    if (given == Origin.FROMLONLAT) {
      center = GeoPoint.read(options.require(2));
      return;
    }
    Double score = set.score(options.next());
    if (score != null) {
      center = GeoPoint.ofScore(score);
    } else if (set.exists()) {
      throw new CommandError("ERR could not decode requested zset member");
    }
  }

  private void readShape(Shape given) {
    shape = given;
    if (given == Shape.BYRADIUS) {
      halfWidth = Arguments.parseDouble(options.require(2).next(), "ERR need numeric radius");
      halfHeight = halfWidth;
    } else {
      halfWidth = Arguments.parseDouble(options.require(3).next(), "ERR need numeric width") / 2;
      halfHeight = Arguments.parseDouble(options.next(), "ERR need numeric height") / 2;
    }
    if (halfWidth < 0 || halfHeight < 0) {
      String what = given == Shape.BYRADIUS ? "radius" : "height or width";
      throw new CommandError("ERR " + what + " cannot be negative");
    }
    unit = GeoUnit.read(options);
  }

  private void validate(ByteString command) {
    if (destination != null && hasDetails()) {
      throw new CommandError(
          (form == Form.AREA_IN_OPTIONS ? "ERR GEOSEARCHSTORE" : "ERR STORE option in GEORADIUS")
              + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    }
    if (form == Form.AREA_IN_OPTIONS && (origin == null || shape == null)) {
      String choices = origin == null ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX";
      throw Errors.quoting("ERR exactly one of " + choices + " can be specified for ", command, "");
    }
    if (any && count == 0) {
      throw new CommandError("ERR the ANY argument requires COUNT argument");
    }
  }

  private boolean hasDetails() {
    return withDistance || withHash || withCoordinates;
  }

  private List<Place> find() {
    GeoArea area =
        new GeoArea(
            center, shape == Shape.BYBOX, halfWidth * unit.meters, halfHeight * unit.meters);
    PlaceFinder finder = new PlaceFinder(context, set, area);
    boolean wantsNearest = count > 0 && !any && order != Order.DESC;
    List<Place> places =
        any ? finder.any(count) : wantsNearest ? finder.nearest(count) : finder.all();
    if (order != null || wantsNearest) {
      Comparator<Place> byDistance = Comparator.comparingDouble(Place::distance);
      places.sort(order == Order.DESC ? byDistance.reversed() : byDistance);
    }
    return count == 0 ? places : places.subList(0, (int) Math.min(count, places.size()));
  }

  private Reply storeOrReply(List<Place> places) {
    if (destination != null) {
      return ZSetResults.store(
          context, destination, places.stream().map(this::toStoredMember).toList());
    }
    context.chargeWork(withCoordinates ? (long) COORDINATES_COST * places.size() : 0);
    return Reply.array(places.stream().map(this::describe).toList());
  }

  private Scored toStoredMember(Place place) {
    return storesDistance
        ? new Scored(place.scored().member(), place.distance() / unit.meters)
        : place.scored();
  }

  private Reply describe(Place place) {
    Reply member = Reply.bulk(place.scored().member());
    if (!hasDetails()) {
      return member;
    }
    List<Reply> details = new ArrayList<>(List.of(member));
    if (withDistance) {
      details.add(unit.reply(place.distance()));
    }
    if (withHash) {
      details.add(Reply.integer((long) place.scored().score()));
    }
    if (withCoordinates) {
      details.add(GeoPoint.ofScore(place.scored().score()).reply());
    }
    return Reply.array(details);
  }
}
