package dev.flotilla.redis.geo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GeoCommandsTest {
  private final RedisFixture redis = new RedisFixture();

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  @Test
  void distancesGeohashesAndCoordinatesMatchRedis() {
    assertThat(run("GEOADD towns 13.361389 38.115556 Palermo 15.087269 37.502669 Catania"))
        .isEqualTo(":2");

    assertThat(run("GEODIST towns Palermo Catania km")).isEqualTo("166.2742");
    assertThat(run("GEOHASH towns Palermo none")).isEqualTo("[sqc8b49rny0, nil]");
    assertThat(run("GEOSEARCH towns FROMLONLAT 15 37 BYRADIUS 100 km WITHCOORD WITHDIST WITHHASH"))
        .isEqualTo(
            "[[Catania, 56.4413, :3479447370796909, [15.08726745843887329, 37.50266842333162032]]]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"COUNT 3", "COUNT 3 ANY"})
  void aSearchWithCountReadsLittleOfADenseArea(String count) {
    SplittableRandom random = new SplittableRandom(1);
    StringBuilder add = new StringBuilder("GEOADD places");
    for (int i = 0; i < 15_000; i++) {
      add.append(' ').append((float) random.nextDouble(13, 14)).append(' ');
      add.append((float) random.nextDouble(38, 39)).append(" place-").append(i);
    }
    run(add.toString());
    String search = "GEOSEARCH places FROMLONLAT 13.3 38.4 BYRADIUS 500 km ";

    redis.groups.answeredBytes = 0;
    Reply.Array few = (Reply.Array) redis.addBalancer().connect().run(search + count);
    long fewBytes = redis.groups.answeredBytes;
    Reply.Array all =
        (Reply.Array)
            redis.addBalancer().connect().run(search + (count.endsWith("ANY") ? "" : "ASC"));

    assertThat(few.items()).isEqualTo(all.items().subList(0, 3));
    assertThat(fewBytes).isLessThan(redis.groups.answeredBytes / 4);
  }
}
