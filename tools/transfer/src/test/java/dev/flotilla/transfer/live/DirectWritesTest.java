package dev.flotilla.transfer.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreTarget;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.resp.FieldExpiryReader;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.RespKey;
import dev.flotilla.transfer.resp.ScriptedRedis;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class DirectWritesTest {
  private boolean isDown = true;
  private int answers;

  /** A fake cluster whose futures complete only when they are joined. */
  private final StoreConnection cluster =
      _ ->
          new CompletableFuture<>() {
            @Override
            public KvAnswer join() {
              if (complete(
                  isDown
                      ? KvAnswer.Failed.notApplied(1, 0, FailureCode.SLOT_MOVING, "down")
                      : new KvAnswer.Committed(1, 1, List.of()))) {
                answers++;
              }
              return super.join();
            }
          };

  private final DirectWrites writes =
      new DirectWrites(report ->
          new StoreTarget(
              cluster, false, new SplittableRandom(1), ScratchFiles.ofSystem(), report));

  @AutoClose private ScriptedRedis source;
  @AutoClose private RedisLink link;

  /**
   * Opens the keys on a fake Redis. Reading "list" fails after its first page; all other keys are
   * strings.
   */
  private List<RespKey> open(String... names) throws IOException {
    source =
        new ScriptedRedis(command ->
            switch (command.substring(0, 4)) {
              case "TYPE" -> command.endsWith("list") ? "+list\r\n" : "+string\r\n";
              case "PTTL" -> ":-1\r\n";
              case "LRAN" ->
                  command.endsWith(" 0 99")
                      ? "*100\r\n" + ScriptedRedis.bulk("v").repeat(100)
                      : "-LOADING\r\n";
              default -> ScriptedRedis.bulk("v");
            });
    link = new RedisEndpoint(source.address(), RedisTls.DEFAULT).connect();
    return RespKey.open(
        link, RedisLink.command((Object[]) names), () -> 0, FieldExpiryReader.IGNORED);
  }

  @Test
  void noWriteIsInFlightWhenThePortTakesOver() throws Exception {
    assertThat(writes.write(0, open("a", "b", "c"), 10)).hasSize(3);
    assertThat(answers).isEqualTo(3);
  }

  @Test
  void aFailedWriteDoesNotHideAnOutageOfTheSource() throws Exception {
    List<RespKey> keys = open("a", "list");
    assertThatThrownBy(() -> writes.write(0, keys, 10)).isInstanceOf(OutageException.class);
  }

  @Test
  void theFastPathReturnsAfterAnOutage() throws Exception {
    List<RespKey> keys = open("a");
    for (int batch = 0; batch < 110; batch++) {
      isDown = batch < 5;
      writes.write(0, keys, 10);
    }
    assertThat(writes.write(0, keys, 10)).isEmpty();
  }
}
