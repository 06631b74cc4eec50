package dev.flotilla.redis.geo;

import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.math.BigDecimal;
import java.util.List;

/** The distance units of the Redis GEO commands. */
enum GeoUnit {
  M(1),
  KM(1000),
  FT(0.3048),
  MI(1609.34);

  final double meters;

  GeoUnit(double meters) {
    this.meters = meters;
  }

  static GeoUnit read(Options options) {
    GeoUnit unit = options.takeOneOf(List.of(values()));
    if (unit == null) {
      throw new CommandError("ERR unsupported unit provided. please use M, KM, FT, MI");
    }
    return unit;
  }

  /** Returns a reply with the distance converted to this unit and rounded to four decimals. */
  Reply reply(double distanceMeters) {
    long tenThousandths = (long) Math.rint(distanceMeters / meters * 10_000);
    return Reply.bulk(BigDecimal.valueOf(tenThousandths, 4).toPlainString());
  }
}
