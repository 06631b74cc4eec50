package dev.flotilla.balancer.redis;

import static dev.flotilla.testing.RespSocket.CLOSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass(name = "{0} event loops")
@ValueSource(ints = {1, 4})
final class ConnectionCommandsTest {
  private final TestRedisPort port;
  private RespSocket client;

  ConnectionCommandsTest(int eventLoops) {
    port = new TestRedisPort(eventLoops);
  }

  @BeforeEach
  void connect() throws IOException {
    client = port.connect();
  }

  @AfterEach
  void close() throws Exception {
    port.close();
  }

  @Test
  void simpleCommandsNeedNoGroup() throws IOException {
    assertThat(client.write("ping\r\n").read()).isEqualTo("+PONG");
    assertThat(client.call("PING a")).isEqualTo("$1 a");
    assertThat(client.call("PING a b"))
        .isEqualTo("-ERR wrong number of arguments for 'ping' command");
    assertThat(client.call("ECHO ab")).isEqualTo("$2 ab");
    assertThat(client.call("READONLY")).isEqualTo("+OK");
    assertThat(client.call("ACL WHOAMI")).isEqualTo("$7 default");
    assertThat(client.call("WAIT 4 0")).as("a majority of five, less the leader").isEqualTo(":2");
    assertThat(client.call("WAIT 1 -1")).isEqualTo("-ERR timeout is negative");
    assertThat(client.call("PSYNC")).startsWith("-ERR unknown command 'PSYNC'");
    assertThat(port.requests).isEmpty();
  }

  @Test
  void helloChangesTheProtocolBetweenTwoRepliesOfAPipeline() throws IOException {
    client.write("client getname\r\nhello 3\r\nclient getname\r\nhello 2 setname me\r\nhello\r\n");
    assertThat(client.read()).isEqualTo("$-1");
    assertThat(client.read())
        .isEqualTo(
            "%7 $6 server $5 redis $7 version $5 7.4.0 $5 proto :3 $2 id :1 $4 mode $10 standalone"
                + " $4 role $6 master $7 modules *0");
    assertThat(client.read()).isEqualTo("_");
    assertThat(client.read()).startsWith("*14 ").isEqualTo(client.read());
    assertThat(client.call("CLIENT GETNAME")).isEqualTo("$2 me");
  }

  @Test
  void aFailedHelloChangesNothing() throws IOException {
    assertThat(client.call("HELLO 4")).isEqualTo("-NOPROTO unsupported protocol version");
    assertThat(client.call("HELLO x")).startsWith("-ERR Protocol version is not an integer");
    assertThat(client.call("HELLO 3 SETNAME a AUTH b"))
        .isEqualTo("-ERR Syntax error in HELLO option 'AUTH'");
    assertThat(client.call("HELLO 3 SETNAME a AUTH b c")).startsWith("-WRONGPASS");
    assertThat(client.call("CLIENT GETNAME")).isEqualTo("$-1");
  }

  @Test
  void resetMakesTheConnectionLikeNew() throws IOException {
    client.call("HELLO 3 SETNAME me");
    assertThat(client.call("CLIENT NO-EVICT on")).isEqualTo("+OK");
    assertThat(client.call("CLIENT NO-TOUCH on")).isEqualTo("+OK");
    assertThat(client.call("CLIENT INFO")).contains(" flags=eT ");
    client.call("SELECT 3");
    client.call("MULTI");
    assertThat(client.call("RESET")).isEqualTo("+RESET");
    assertThat(client.call("CLIENT INFO"))
        .startsWith("$")
        .contains(" name= ", " flags=N db=0 ", " multi=-1 ", " cmd=client|info ", " resp=2 ");
  }

  @Test
  void nothingRunsAfterQuit() throws IOException {
    assertThat(client.write("ping\r\nquit\r\nset a b\r\n").readAll())
        .containsExactly("+PONG", "+OK");
    assertThat(port.requests).isEmpty();
  }

  @Test
  void theConnectionsCommandsRunInAMulti() throws IOException {
    client.write("multi\r\nclient setname a\r\nping\r\nclient getname\r\nexec\r\nquit\r\n");
    assertThat(client.readAll())
        .containsExactly("+OK", "+QUEUED", "+QUEUED", "+QUEUED", "*3 +OK +PONG $1 a", "+OK");
  }

  @Test
  void repliesCanBeTurnedOffOrSkipped() throws IOException {
    client.write("client reply off\necho a\nclient reply on\nclient reply skip\necho b\necho c\n");
    assertThat(client.write("quit\n").readAll()).containsExactly("+OK", "$1 c", "+OK");
  }

  @Test
  void clientsAreListedAndKilled() throws IOException {
    RespSocket other = port.connect();
    String id = other.call("CLIENT ID").substring(1);
    assertThat(other.call("CLIENT SETNAME a\nb")).contains("cannot contain spaces");
    assertThat(other.call("CLIENT SETNAME " + "a".repeat(2_000))).contains("more than 1024 bytes");
    assertThat(other.call("CLIENT SETNAME worker")).isEqualTo("+OK");
    assertThat(other.call("CLIENT SETINFO lib-name redis-py")).isEqualTo("+OK");
    port.pass(3);
    assertThat(client.call("CLIENT LIST TYPE normal").lines()).hasSize(2);
    assertThat(client.call("CLIENT LIST ID " + id))
        .contains(" name=worker age=3 idle=3 ", " lib-name=redis-py ")
        .containsOnlyOnce("\n");
    assertThat(client.call("CLIENT KILL 127.0.0.1:1")).isEqualTo("-ERR No such client");
    assertThat(client.call("CLIENT KILL ID 0")).contains("greater than 0");
    assertThat(client.call("CLIENT KILL TYPE normal")).isEqualTo(":1");
    assertThat(other.read()).isEqualTo(CLOSED);
    assertThat(client.call("CLIENT KILL 127.0.0.1:" + client.socket().getLocalPort()))
        .isEqualTo("+OK");
    assertThat(client.read()).isEqualTo(CLOSED);
  }

  @Test
  void settingsAreReadButNeverPretendedToBeSet() throws IOException {
    assertThat(client.call("CONFIG GET SAVE maxmemory* save"))
        .isEqualTo("*6 $9 maxmemory $1 0 $16 maxmemory-policy $10 noeviction $4 save $0 ");
    assertThat(client.call("CONFIG GET dir")).isEqualTo("*0");
    assertThat(client.call("CONFIG SET maxmemory 1"))
        .isEqualTo(
            "-ERR CONFIG SET failed (possibly related to argument 'maxmemory') - it is fixed at"
                + " '0' in Flotilla");
    assertThat(client.call("CONFIG SET dir x")).startsWith("-ERR Unknown option").contains("'dir'");
  }

  @Test
  void configSetSucceedsForValuesThatAreAlreadyInEffect() throws IOException {
    assertThat(client.call("CONFIG SET notify-keyspace-events Kq")).contains("Invalid event class");
    assertThat(client.call("CONFIG SET notify-keyspace-events Km")).contains("no events for reads");
    assertThat(client.call("CONFIG SET MAXMEMORY-POLICY NoEviction timeout 0")).isEqualTo("+OK");
    assertThat(client.call("CONFIG SET timeout 0 appendonly no")).contains("'appendonly'");
    assertThat(client.call("CONFIG SET timeout 0 save")).isEqualTo("-ERR syntax error");
    assertThat(client.call("CONFIG GET notify*")).endsWith(" gxE");
  }

  @Test
  void dashboardsFindTheirMemoryFigures() throws IOException {
    assertThat(client.call("INFO memory"))
        .containsPattern("total_system_memory:[1-9]\\d{6,}\r\n")
        .containsPattern("mem_fragmentation_ratio:[1-9]\\d*\\.\\d\\d\r\n");
  }

  @Test
  void exportersGetAHistogramOfEachCommand() throws IOException {
    client.call("ECHO a");
    client.call("ECHO b");
    client.call("CLIENT ID");
    String echo = "$4 echo *4 $5 calls :2 $14 histogram_usec *";
    assertThat(client.call("LATENCY HISTOGRAM ECHO echo get nothing"))
        .startsWith("*2 " + echo)
        .endsWith(" :2");
    assertThat(client.call("LATENCY HISTOGRAM client")).startsWith("*2 $9 client|id *4 ");
    assertThat(client.call("LATENCY HISTOGRAM")).startsWith("*6 $9 client|id ").contains(echo);
    assertThat(client.call("LATENCY LATEST")).isEqualTo("*0");
  }

  @Test
  void infoAndMetricsCountCommands() throws IOException {
    client.call("GET a");
    client.call("GET");
    assertThat(client.call("INFO"))
        .contains("redis_version:7.4.0\r\n", "maxmemory_policy:noeviction\r\n", "loading:0\r\n")
        .contains("connected_clients:1\r\n", "total_commands_processed:2\r\n", "role:master\r\n")
        .contains("keyspace_misses:1\r\n", "errorstat_ERR:count=1\r\n")
        .containsPattern("used_memory_human:\\d+\\.\\d\\d[MG]\r\n")
        .doesNotContain("cmdstat_");
    assertThat(client.call("INFO all"))
        .containsPattern("cmdstat_get:calls=1,.*rejected_calls=1,failed_calls=0");
    assertThat(client.call("INFO Cluster nothing"))
        .isEqualTo("$30 # Cluster\r\ncluster_enabled:0\r\n");
    for (String outcome : List.of("ok", "error")) {
      String[] tags = {"family", "string", "outcome", outcome};
      assertThat(port.registry.counter("flotilla_redis_commands", tags).count()).isEqualTo(1);
    }
  }

  @Test
  void infoCountsTheKeysThatAreAwaitedOrTracked() throws IOException {
    port.connect().write("blpop a b 0\r\n");
    port.connect().write("blpop b c 0\r\n");
    port.connect().call("CLIENT TRACKING ON BCAST PREFIX a PREFIX b");
    for (RespSocket reader : List.of(port.connect(), port.connect())) {
      reader.call("CLIENT TRACKING ON");
      reader.call("GET k");
    }
    TestRedisPort.await(() -> client.call("INFO clients").contains("total_blocking_keys:3\r\n"));
    assertThat(client.call("INFO"))
        .contains("tracking_clients:3\r\n", "tracking_total_prefixes:2\r\n")
        .contains("tracking_total_keys:1\r\n", "tracking_total_items:2\r\n")
        .contains("rdb_changes_since_last_save:0\r\n");
  }

  @Test
  void aLimitOfTrackedKeysInvalidatesTheOldest() throws IOException {
    RespSocket reader = port.connect();
    reader.call("HELLO 3");
    reader.call("CLIENT TRACKING ON");
    reader.call("MGET a b");
    assertThat(client.call("CONFIG SET tracking-table-max-keys -1")).contains("0 or more");
    assertThat(client.call("CONFIG SET tracking-table-max-keys 1")).isEqualTo("+OK");
    assertThat(reader.read()).endsWith("invalidate *1 $1 a");
    assertThat(reader.call("GET c")).isEqualTo("_");
    assertThat(reader.read()).endsWith("invalidate *1 $1 b");
    assertThat(client.call("CONFIG GET tracking*")).endsWith(" $1 1");
  }

  @Test
  void aResetStartsTheCountsOfInfoAnew() throws IOException {
    client.call("GET a");
    client.call("GET");

    assertThat(client.call("CONFIG RESETSTAT")).isEqualTo("+OK");

    assertThat(client.call("INFO all"))
        .contains("keyspace_misses:0\r\n", "total_error_replies:0\r\n", "cmdstat_config|resetstat")
        .doesNotContain("errorstat_", "cmdstat_get");
    client.call("GET a");
    assertThat(client.call("INFO stats")).contains("keyspace_misses:1\r\n");
  }

  @Test
  void untilTheClusterIsReachedCommandsGetTryAgain() throws IOException {
    port.hasReachedCluster = false;
    port.pass(5); // until then commands wait for the cluster
    assertThat(client.call("PING")).isEqualTo("+PONG");
    assertThat(client.call("SET a b")).startsWith("-TRYAGAIN");
    assertThat(port.requests).isEmpty();
    port.hasReachedCluster = true;
    assertThat(client.call("SET a b")).isEqualTo("+OK");
  }

  @Test
  void untilTheClusterIsReachedAMultiCanBeDiscarded() throws IOException {
    port.hasReachedCluster = false;
    port.pass(5);
    client.call("MULTI");
    assertThat(client.call("DISCARD")).isEqualTo("+OK");
    assertThat(client.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void theExecAfterARefusedWatchHasNoEffect() throws IOException {
    port.hasReachedCluster = false;
    port.pass(5);
    assertThat(client.call("WATCH a")).startsWith("-TRYAGAIN");
    port.hasReachedCluster = true;
    client.call("MULTI");
    client.call("SET a b");
    assertThat(client.call("EXEC")).isEqualTo("*-1");
    assertThat(port.requests).isEmpty();
  }

  @Test
  void aMultiDoesNotRunInPartWhenTheClusterIsReachedAfterItsStart() throws IOException {
    port.hasReachedCluster = false;
    port.pass(5);
    client.call("MULTI");
    client.call("SET a b");
    port.hasReachedCluster = true;
    assertThat(client.call("SET c d")).isEqualTo("+QUEUED");
    assertThat(client.call("EXEC")).startsWith("-EXECABORT");
    assertThat(port.requests).isEmpty();
  }

  @Test
  void aCommandThatWouldNotTakeEffectInItsPlaceAbortsTheMulti() throws IOException {
    for (String commands :
        List.of(
            "AUTH ann secret;GET a",
            "PING;HELLO 3",
            "HELLO 3;PING",
            "CONFIG SET Notify-Keyspace-Events KEA;SET a b",
            "CLIENT KILL ID 7;LPUSH q a",
            "LPUSH q a;CLIENT UNBLOCK 7",
            "LPUSH q a;CLIENT LIST")) {
      client.call("MULTI");
      assertThat(client.call(commands.split(";")[0])).isEqualTo("+QUEUED");
      assertThat(client.call(commands.split(";")[1])).as(commands).startsWith("-ERR in a MULTI, ");
      assertThat(client.call("EXEC")).startsWith("-EXECABORT");
    }
    assertThat(port.requests).isEmpty();
  }

  @Test
  void whatLibrariesPutIntoPipelinesIsQueued() throws IOException {
    for (String commands :
        List.of(
            "INFO;CLIENT SETNAME a;CONFIG SET maxmemory 0;HELLO;SET a b;CLIENT INFO;INFO",
            "GET a;CLIENT LIST;DBSIZE",
            "SET a b;CONFIG SET notify-keyspace-events KEA;AUTH ann secret;PING")) {
      client.call("MULTI");
      for (String command : commands.split(";")) {
        assertThat(client.call(command)).as(command).isEqualTo("+QUEUED");
      }
      client.call("DISCARD");
    }
  }
}
