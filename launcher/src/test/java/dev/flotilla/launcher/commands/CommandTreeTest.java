package dev.flotilla.launcher.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Black-box tests of the CLI's exit codes and output, against a stub balancer with canned
 * responses.
 */
class CommandTreeTest {
  @TempDir Path temp;

  private final CommandRun run = new CommandRun();
  private final List<String> requests = new ArrayList<>();
  private HttpServer balancer;
  private int status = 200;
  private String body = "";

  @BeforeEach
  void startBalancer() throws IOException {
    balancer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    balancer.createContext(
        "/",
        exchange -> {
          requests.add(
              exchange.getRequestMethod()
                  + " "
                  + exchange.getRequestURI()
                  + " "
                  + exchange.getRequestHeaders().getFirst("If-Match")
                  + " "
                  + exchange.getRequestHeaders().getFirst("If-None-Match")
                  + " "
                  + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
          exchange.getResponseHeaders().set("ETag", "\"9\"");
          exchange.getResponseHeaders().set("X-Flotilla-Group", "g2");
          exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
          if (bytes.length > 0) {
            exchange.getResponseBody().write(bytes);
          }
          exchange.close();
        });
    balancer.start();
  }

  @AfterEach
  void stopBalancer() {
    balancer.stop(0);
  }

  private int run(String... arguments) {
    return run.run(arguments);
  }

  private int data(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", "http://127.0.0.1:" + balancer.getAddress().getPort()));
    return run(all.toArray(String[]::new));
  }

  private void answers(int newStatus, String newBody) {
    status = newStatus;
    body = newBody;
  }

  @Test
  void eachCommandIsExplainedByOneWholeSentenceInTheList() {
    CommandLine root = CommandTree.of(run.terminal);
    root.getSubcommands()
        .forEach((name, command) -> {
          UsageMessageSpec usage = command.getCommandSpec().usageMessage();
          String listed = usage.header().length > 0 ? usage.header()[0] : usage.description()[0];
          assertThat(listed).as(name).endsWith(".").hasSizeLessThanOrEqualTo(85);
        });
  }

  @Test
  void optionsAreDescribedByOneParagraphWhichTheHelpWraps() {
    assertOneParagraph(CommandTree.of(run.terminal));
  }

  private static void assertOneParagraph(CommandLine command) {
    for (OptionSpec option : command.getCommandSpec().options()) {
      assertThat(option.description())
          .as("%s %s", command.getCommandName(), option.longestName())
          .hasSizeLessThan(2);
    }
    command.getSubcommands().values().forEach(CommandTreeTest::assertOneParagraph);
  }

  @Test
  void anInstallationSaysThatBenchAndSimulateNeedACheckout() {
    assertThat(run("bench", "run", "--protocol", "stream")).isEqualTo(ExitCode.FAILED);
    assertThat(run("simulate", "--help")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err().lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("error: flotilla bench needs a checkout"),
            line -> assertThat(line).startsWith("error: flotilla simulate needs a checkout"));
  }

  @Test
  void aValueIsPrintedAsItIs() {
    answers(200, "wert \u00fc");
    assertThat(data("get", "a/b \u00fc")).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo("wert \u00fc" + System.lineSeparator());
    assertThat(requests)
        .singleElement()
        .asString()
        .startsWith("GET /v1/kv/a%2Fb%20%C3%BC?consistency=linearizable");
  }

  @Test
  void theClusterFileSaysWhereTheBalancerIs() throws IOException {
    Path file =
        Files.writeString(
            temp.resolve("c.yaml"),
            """
            cluster: x
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:7001", http: "127.0.0.1:8081"}]
            balancer: {http: "127.0.0.1:%d"}
            """
                .formatted(balancer.getAddress().getPort()));
    answers(200, "v");
    assertThat(run("get", "k", "--config", file.toString())).isEqualTo(ExitCode.DONE);
    assertThat(requests)
        .containsExactly(
            "GET /reachz null null ", "GET /v1/kv/k?consistency=linearizable null null ");
  }

  @Test
  void everyAliasOfTheClusterOptionAcceptsABalancerAddress() {
    answers(200, "{\"done\":true,\"message\":\"n2 leads g1\"}");
    String url = "127.0.0.1:" + balancer.getAddress().getPort();
    for (String option : List.of("-c", "--cluster", "--config", "--data-dir")) {
      assertThat(run("step-down", "g1", option, url)).as(option).isEqualTo(ExitCode.DONE);
    }
    assertThat(requests).hasSize(4).allMatch(request -> request.startsWith("POST /api/step-down"));
  }

  @Test
  void commandsThatNeedNodesOrADataDirectoryRefuseABalancerAddress() {
    assertThat(data("members")).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("needs the addresses of the nodes");
    assertThat(data("stop")).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("expected its data directory, found http://127.0.0.1");
    assertThat(requests).isEmpty();
  }

  @Test
  void aFolderWithoutAClusterFailsInsteadOfUsingAnotherCluster() {
    assertThat(run("set", "k", "v", "--cluster", temp.toString())).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("No cluster runs from " + temp);
  }

  @Test
  void jsonNamesRevisionAndGroup() {
    answers(200, "v");
    data("get", "k", "-o", "json");
    assertThat(run.out())
        .isEqualTo(
            "{\"key\":\"k\",\"value\":\"v\",\"revision\":\"9\",\"group\":\"g2\"}"
                + System.lineSeparator());
  }

  @Test
  void anAbsentKeyExitsWithNotFound() {
    answers(404, "{\"code\":\"NOT_FOUND\",\"outcome\":\"applied\"}");
    assertThat(data("get", "k")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(data("delete", "k")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run.err()).contains("error: There is no key k.");
  }

  @Test
  void onlyABalancerCanSayThatAKeyIsAbsent() {
    answers(404, "no such page");
    for (String[] command :
        new String[][] {
          {"get", "k"},
          {"set", "k", "v"},
          {"delete", "k"},
          {"incr", "k"},
          {"cas", "k", "a", "b"},
          {"cas", "--absent", "k", "a"},
          {"scan"}
        }) {
      assertThat(data(command)).as(command[0]).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("Is it a balancer");
    }
  }

  @Test
  void anOversizedResponseIsRefused() {
    answers(200, "x".repeat(33 << 20));
    assertThat(data("get", "k")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("longer than any");
  }

  @Test
  void anArgumentWithALeadingAtSignIsNotExpandedAsAFile() throws IOException {
    Path file = java.nio.file.Files.writeString(temp.resolve("alice"), "s3cret");
    data("set", "owner", "@" + file);
    data("cas", "--absent", "owner", "@" + file);
    assertThat(requests).hasSize(2).allMatch(request -> request.endsWith(" @" + file));
    data("get", "@k");
    assertThat(requests.getLast()).startsWith("GET /v1/kv/%40k");
  }

  @Test
  void aFailedConditionExitsWithCompareFailed() {
    answers(412, "");
    assertThat(data("set", "k", "v", "--if-revision", "7")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(data("set", "k", "v", "--if-absent")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(requests).containsExactly("PUT /v1/kv/k \"7\" null v", "PUT /v1/kv/k null * v");
  }

  @Test
  void noLeaderOrATimeoutExitsWithNoQuorumAndReportsTheOutcome() {
    answers(
        503,
        "{\"code\":\"NO_LEADER\",\"outcome\":\"not_applied\",\"detail\":\"Group g1 has no"
            + " leader\"}");
    assertThat(data("set", "k", "v")).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("error: Group g1 has no leader. It had no effect.");
    answers(504, "{\"code\":\"TIMEOUT\",\"outcome\":\"unknown\",\"detail\":\"No answer in time\"}");
    assertThat(data("set", "k", "v")).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("Whether it took effect is unknown.");
  }

  @Test
  void aTooLargeValueExitsWithFailedAndShowsTheErrorCode() {
    answers(
        413,
        "{\"code\":\"TOO_LARGE\",\"outcome\":\"not_applied\",\"detail\":\"The value is too"
            + " large\"}");
    assertThat(data("set", "k", "v")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("The value is too large. (TOO_LARGE) It had no effect.");
  }

  @Test
  void anUnreachableBalancerExitsWithFailedAndSuggestsUp() {
    balancer.stop(0);
    assertThat(data("get", "k")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("flotilla up");
  }

  @Test
  void aRequestIsNeverSentTwice() {
    answers(500, "");
    assertThat(data("set", "k", "v")).isEqualTo(ExitCode.FAILED);
    assertThat(requests).hasSize(1);
  }

  @Test
  void jsonOutputAlsoFormatsErrorsAsJson() {
    answers(404, "{\"code\":\"NOT_FOUND\"}");
    data("get", "k", "-o", "json");
    assertThat(run.err()).startsWith("{\"error\":\"There is no key k.\"");
  }

  @Test
  void invalidArgumentsAreUsageErrors() {
    assertThat(run()).isEqualTo(ExitCode.USAGE);
    assertThat(run("gett")).isEqualTo(ExitCode.USAGE);
    assertThat(run("get")).isEqualTo(ExitCode.USAGE);
    assertThat(run("up", "--groups", "0")).isEqualTo(ExitCode.USAGE);
    assertThat(run("up", "--base-port", "80")).isEqualTo(ExitCode.USAGE);
    assertThat(data("set", "k", "v", "--if-absent", "--if-revision", "1"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(requests).isEmpty();
  }

  @Test
  void anInvalidClusterFileExitsWithBadConfiguration() throws IOException {
    Path file = Files.writeString(temp.resolve("c.yaml"), "cluster: x\nnodes: 3\ngroups: []\n");
    assertThat(run("node", "--config", file.toString(), "--name", "n1"))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains(file + ":2: nodes: expected a list, found \"3\"");
  }

  @Test
  void statusWithoutAClusterSaysHowToStartOne() {
    assertThat(run("status", "--data-dir", temp.toString())).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("No cluster runs from " + temp);
  }

  @Test
  void statusPrintsATableOfGroupsAndExitsWithNoQuorumIfOneHasNoLeader() {
    answers(
        200,
        "{\"groups\":[{\"name\":\"g1\",\"kind\":\"kv\",\"leader\":\"h:7001\",\"leaderNode\":\"n1\",\"term\":3,"
            + "\"slots\":5121,\"members\":[{\"node\":\"n1\"},{\"node\":\"n2\"}]},"
            + "{\"name\":\"g2\",\"leader\":null,\"leaderNode\":null,\"term\":0,\"slots\":9,"
            + "\"members\":[]}]}");
    assertThat(data("status")).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.out())
        .contains("g1     kv    n1      h:7001      3   5121  n1 n2", "Without a leader: g2");
  }

  @Test
  void executeRunsTheNamedSubcommand() {
    answers(200, "v");
    String url = "http://127.0.0.1:" + balancer.getAddress().getPort();
    assertThat(CommandTree.execute(run.terminal, "get", "k", "--cluster", url))
        .isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo("v" + System.lineSeparator());
  }

  @Test
  void helpTeachesWithExamples() {
    assertThat(run("--help")).isEqualTo(ExitCode.DONE);
    assertThat(run("set", "--help")).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).contains("A first tour:", "--if-absent lock me");
    assertThat(run("--version")).isEqualTo(ExitCode.DONE);
  }
}
