package dev.flotilla.redis.geo;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.geo.GeoSearch.Form;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.zset.ScoreUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Registers the GEO commands, and implements those that are not in {@link GeoSearch}. */
public final class GeoCommands {
  private static final String UNIT = " (M | KM | FT | MI)";
  private static final String ORDER = " [ASC | DESC] [COUNT count [ANY]]";
  private static final String WITH_OPTIONS = " [WITHCOORD] [WITHDIST] [WITHHASH]";
  private static final String AROUND_POINT =
      " key longitude latitude radius" + UNIT + ORDER + WITH_OPTIONS;
  private static final String AROUND_MEMBER = " key member radius" + UNIT + ORDER + WITH_OPTIONS;
  private static final String STORE = " [STORE key | STOREDIST key]";
  private static final String AREA =
      " (FROMMEMBER member | FROMLONLAT longitude latitude) (BYRADIUS radius | BYBOX width height)"
          + UNIT
          + ORDER;

  private GeoCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GEO);
    api.define(
            "GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]",
            "Adds or updates locations in a sorted set.")
        .traits(WRITE, DENYOOM)
        .runs(GeoCommands::add);
    api.define("GEOPOS key [member ...]", "Returns the coordinates of members.")
        .traits(READONLY)
        .runs(perMemberHandler(GeoPoint::reply, Reply.NULL_ARRAY));
    api.define("GEOHASH key [member ...]", "Returns the geohashes of members.")
        .traits(READONLY)
        .runs(perMemberHandler(point -> Reply.bulk(GeoCell.toGeohashString(point)), Reply.NULL));
    api.define(
            "GEODIST key member1 member2 [M | KM | FT | MI]",
            "Returns the distance between two members.")
        .traits(READONLY)
        .runs(GeoCommands::distance);
    api.define("GEOSEARCH key" + AREA + WITH_OPTIONS, "Returns the members in a circle or a box.")
        .traits(READONLY)
        .runs(GeoSearch.handler(Form.AREA_IN_OPTIONS, /* mayStore= */ false));
    api.define(
            "GEOSEARCHSTORE destination source" + AREA + " [STOREDIST]",
            "Stores the members in a circle or a box.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.GEOSEARCHSTORE))
        .runs(GeoSearch.handler(Form.AREA_IN_OPTIONS, /* mayStore= */ true));
    api.define(
            "GEORADIUS" + AROUND_POINT + STORE,
            "Returns or stores the members within a radius of a point.")
        .keys(keysWithStoreOption(6))
        .traits(WRITE, DENYOOM, notifies(KeyEvent.GEORADIUSSTORE))
        .runs(GeoSearch.handler(Form.AROUND_POINT, /* mayStore= */ true));
    api.define("GEORADIUS_RO" + AROUND_POINT, "Returns the members within a radius of a point.")
        .traits(READONLY)
        .runs(GeoSearch.handler(Form.AROUND_POINT, /* mayStore= */ false));
    api.define(
            "GEORADIUSBYMEMBER" + AROUND_MEMBER + STORE,
            "Returns or stores the members within a radius of a member.")
        .keys(keysWithStoreOption(5))
        .traits(WRITE, DENYOOM, notifies(KeyEvent.GEORADIUSSTORE))
        .runs(GeoSearch.handler(Form.AROUND_MEMBER, /* mayStore= */ true));
    api.define(
            "GEORADIUSBYMEMBER_RO" + AROUND_MEMBER,
            "Returns the members within a radius of a member.")
        .traits(READONLY)
        .runs(GeoSearch.handler(Form.AROUND_MEMBER, /* mayStore= */ false));
  }

  private static KeyPositions keysWithStoreOption(int firstOption) {
    return new KeyPositions.FirstAndStoreOption(
        firstOption, List.of("STORE", "STOREDIST"), option -> option.equals("COUNT") ? 1 : 0);
  }

  /** Implements GEOADD as a ZADD whose scores are the geohashes of the coordinates. */
  private static Reply add(CommandContext context, List<ByteString> arguments) {
    Options options = new Options(arguments, 2);
    boolean onlyNew = false;
    boolean onlyPresent = false;
    while (true) {
      if (options.take("NX")) {
        onlyNew = true;
      } else if (options.take("XX")) {
        onlyPresent = true;
      } else if (!options.take("CH")) {
        break;
      }
    }
    if (options.remaining() % 3 != 0 || (onlyNew && onlyPresent)) {
      throw Errors.syntax();
    }
    List<ByteString> zadd =
        new ArrayList<>(arguments.subList(0, arguments.size() - options.remaining()));
    while (options.hasNext()) {
      zadd.add(Integers.format(GeoPoint.read(options).score()));
      zadd.add(options.next());
    }
    return ScoreUpdate.run(context, zadd, /* increments= */ false);
  }

  private static CommandHandler perMemberHandler(Function<GeoPoint, Reply> describe, Reply absent) {
    return (context, arguments) -> {
      TreeZSet set = TreeZSet.open(context, arguments.get(1));
      List<Reply> replies = new ArrayList<>();
      for (ByteString member : new Options(arguments, 2).rest()) {
        Double score = set.score(member);
        replies.add(score == null ? absent : describe.apply(GeoPoint.ofScore(score)));
      }
      return Reply.array(replies);
    };
  }

  private static Reply distance(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() > 5) {
      throw Errors.syntax();
    }
    GeoUnit unit = arguments.size() == 5 ? GeoUnit.read(new Options(arguments, 4)) : GeoUnit.M;
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    Double from = set.score(arguments.get(2));
    Double to = set.score(arguments.get(3));
    return from == null || to == null
        ? Reply.NULL
        : unit.reply(GeoPoint.ofScore(from).metersTo(GeoPoint.ofScore(to)));
  }
}
