package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that an unset shell variable, or a value with two meanings, changes nothing. */
final class UnclearArgumentsTest {
  /** In the commands, {@code $UNSET} is the empty word. */
  private static int run(CommandRun run, String command, FakeBalancer balancer) {
    String line = command.replace("$UNSET", "").replace("$URL", balancer.url());
    return run.run(line.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource({
    "access grant shop --read $UNSET -c $URL, --read-all",
    "access grant shop --read a/ --write=$UNSET -c $URL, --write-all",
    "access grant shop --read a/ --read-all -c $URL, exclude each other",
    "access add-user ann --role $UNSET -c $URL, --role is empty",
    "get k --ca $UNSET -c $URL, --ca is empty",
    "get k --cert $UNSET -c $URL, --cert is empty",
    "delete k --if-revision $UNSET -c $URL, --if-revision is empty",
    "groups remove g1 --dry-run=$UNSET -c $URL, --dry-run",
    "stop --cluster $UNSET, --cluster is empty",
    "backup list /nowhere --s3-sse $UNSET, --s3-sse is empty",
    "undelete /nowhere --prefix a/ --into-prefix $UNSET -c $URL, --into-prefix is empty",
    "quota set $UNSET --bytes 1MiB --evict --yes -c $URL, The prefix is empty",
    "quota set cache/* --bytes 1MiB -c $URL, no pattern",
    "backup prune /nowhere --keep 6m, 6min",
    "backup prune /nowhere --keep 0.5m, months"
  })
  void anUnclearArgumentIsRefusedBeforeAnyRequest(String command, String why) {
    try (FakeBalancer balancer = new FakeBalancer()) {
      CommandRun run = new CommandRun();

      assertThat(run(run, command, balancer)).as(run::err).isEqualTo(ExitCode.USAGE);
      assertThat(run.err().lines().limit(2)).anyMatch(line -> line.contains(why));
      assertThat(balancer.requests).isEmpty();
    }
  }

  @Test
  void allKeysAreGrantedByName() {
    try (FakeBalancer balancer = new FakeBalancer()) {
      run(new CommandRun(), "access grant all --read-all --write a/ -c $URL", balancer);

      assertThat(balancer.requests).contains("POST /api/access?all=true");
      assertThat(balancer.lastBody).contains("\"read\":\"\"", "\"write\":\"a/\"");
    }
  }

  @Test
  void aScanMayStartAtTheEmptyKey() {
    try (FakeBalancer balancer = new FakeBalancer()) {
      assertThat(run(new CommandRun(), "scan --from $UNSET -c $URL", balancer)).isZero();
    }
  }

  @Test
  void aNodeDoesNotListenEverywhereWhenToldToListenOnOneAddress(@TempDir Path temp)
      throws IOException {
    // The certificates are missing, so the node starts in no case.
    Path file =
        Files.writeString(
            temp.resolve("c.yaml"),
            """
            cluster: c
            tls: none
            groups: [{name: g1, nodes: [n1]}]
            nodes:
              - name: n1
                grpc: {listen: "0.0.0.0:7001", advertise: "127.0.0.1:7001"}
                http: 127.0.0.1:8081
            """);
    CommandRun run = new CommandRun();

    run.run("node", "n1", "--listen", "127.0.0.1", "-c", file.toString());

    assertThat(run.err()).startsWith("error: --listen").contains("nodes.n1.grpc.listen");
  }
}
