package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BatchingTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final RedisFixture.Balancer balancer = redis.balancer();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(balancer.engine.isIdle()).isTrue();
  }

  private List<Command> commits() {
    return groups.commands.stream().filter(Command::hasCommit).toList();
  }

  @Test
  void aPipelineSeesItsOwnWritesAndIsOneTransaction() {
    redis.run("SET a 1");
    groups.recording = true;
    assertThat(redis.pipeline("INCR a", "SET b x", "GET a", "DEL b", "GET b", "HSET h f v"))
        .containsExactly(integer(2), OK, bulk("2"), integer(1), NULL, integer(1));
    assertThat(commits()).hasSize(1);
    assertThat(redis.pipeline("GET a", "GET b", "HGET h f"))
        .containsExactly(bulk("2"), NULL, bulk("v"));
  }

  @Test
  void aLoneSetIsOnePutAndALoneGetOneRollCall() {
    groups.recording = true;
    assertThat(redis.run("SET a 1 EX 10")).isEqualTo(OK);
    assertThat(redis.run("GET a")).isEqualTo(bulk("1"));
    assertThat(redis.run("GET b")).isEqualTo(NULL);
    assertThat(groups.commands)
        .extracting(it -> it.getPut().getTtlMillis())
        .containsExactly(10_000L);
    assertThat(groups.queries).isEmpty();
    assertThat(groups.rollCalls).hasSize(2);
    assertThat(List.of(balancer.hits, balancer.misses)).containsExactly(1, 1);
  }

  @Test
  void aLoneGetReturnsALargeValueAndRefusesAnotherType() {
    String large = "x".repeat(100_000);
    redis.call("SET", "large", large);
    redis.run("HSET h f v");
    assertThat(redis.run("GET large")).isEqualTo(bulk(large));
    assertThat(textOf(redis.run("GET h"))).startsWith("WRONGTYPE");
  }

  @Test
  void loneSetsOfSeveralConnectionsShareACommand() {
    groups.recording = true;
    List<Client> clients = Stream.generate(redis::connect).limit(5).toList();
    for (int i = 0; i < clients.size(); i++) {
      clients.get(i).send("SET {tag}" + i + " v");
    }
    clients.forEach(client -> assertThat(client.await()).containsExactly(OK));
    assertThat(groups.commands).singleElement().matches(Command::hasBatch);
  }

  @Test
  void aPipelineOfSetsReadsNothing() {
    groups.recording = true;
    redis.pipeline("SET a 1", "SETEX b 10 2", "SET c 3 PX 500", "MSET d 4 e 5");
    assertThat(groups.queries).isEmpty();
    assertThat(redis.pipeline("PTTL a", "PTTL b", "PTTL c", "SET f 1 EX 7", "APPEND f 0", "PTTL f"))
        .containsExactly(integer(-1), integer(10_000), integer(500), OK, integer(2), integer(7000));
    assertThat(redis.run("PTTL f")).isEqualTo(integer(7000));
  }

  @Test
  void pipelinesOfSetsToTheSameGroupsShareATransaction() {
    groups.recording = true;
    List<Client> clients = sendPipelinesOfSets();
    clients.forEach(client -> assertThat(client.await()).containsExactly(OK, OK));
    assertThat(commits()).hasSize(1);
    assertThat(redis.run("GET " + groups.keyIn(2, "c2-"))).isEqualTo(bulk("2"));
  }

  @Test
  void aLockedKeyHoldsUpOnlyThePipelineThatNamesIt() {
    Runnable unlock = groups.lock(2, groups.keyIn(2, "c0-"));
    long start = redis.now();
    List<Client> clients = sendPipelinesOfSets();
    clients.subList(1, 3).forEach(client -> assertThat(client.await()).containsExactly(OK, OK));
    assertThat(redis.now() - start).isLessThan(100);
    assertThat(clients.getFirst().take()).isEmpty();

    unlock.run();
    assertThat(clients.getFirst().await()).containsExactly(OK, OK);
  }

  private List<Client> sendPipelinesOfSets() {
    List<Client> clients = Stream.generate(redis::connect).limit(3).toList();
    for (int i = 0; i < clients.size(); i++) {
      clients
          .get(i)
          .send(
              "SET " + groups.keyIn(1, "c" + i + "-") + " 1",
              "SET " + groups.keyIn(2, "c" + i + "-") + " 2");
    }
    return clients;
  }

  @Test
  void theCommandsOfOneKeyShareABatch() {
    List<Client> clients = Stream.generate(redis::connect).limit(50).toList();
    clients.forEach(client -> client.send("INCR n"));
    for (int i = 0; i < clients.size(); i++) {
      assertThat(clients.get(i).await()).containsExactly(integer(i + 1));
    }
    assertThat(List.of(balancer.batches, balancer.conflicts)).containsExactly(1, 0);
  }

  @Test
  void aCommandOnTheKeysOfTwoLanesWaitsForBoth() {
    Client first = redis.connect();
    Client second = redis.connect();
    Client both = redis.connect();
    groups.recording = true;
    first.send("INCR " + a);
    second.send("INCRBY " + b + " 5");
    redis.loop.runUntil(() -> groups.rollCalls.size() == 2);
    both.send("MGET " + a + " " + b, "INCR " + b);
    assertThat(both.await()).containsExactly(array(bulk("1"), bulk("5")), integer(6));
    assertThat(balancer.conflicts).isZero();
  }

  @Test
  void aLongPipelineKeepsItsOrder() {
    String[] lines = new String[1_200];
    Arrays.setAll(lines, i -> i % 2 == 0 ? "INCR " + a : "INCR " + b);
    assertThat(redis.pipeline(lines))
        .isEqualTo(IntStream.range(0, 1_200).mapToObj(i -> integer(1 + i / 2)).toList());
  }

  @Test
  void theBusiestKeyIsTheAnchorAndAReadBeforeTheWritesIsNotLocked() {
    String read = groups.keyIn(3, "read");
    groups.recording = true;
    redis.pipeline("GET " + read, "INCR " + a, "INCR " + b, "INCR " + b);
    assertThat(commits().getFirst().getCommit().getPart().getOps(0).getPut().getKey())
        .isEqualTo(ByteString.copyFromUtf8("redis/0/" + b));
    assertThat(groups.commands).filteredOn(Command::hasPrepare).hasSize(1);
  }

  @Test
  void undeclaredKeysAreReadTogether() {
    redis.run("MSET a 1 b 2 c 3");
    balancer.runs = 0;
    assertThat(redis.run("CALLS 'GET a' 'GET b' 'INCR c'"))
        .isEqualTo(array(bulk("1"), bulk("2"), integer(4)));
    assertThat(balancer.runs).isEqualTo(2);
  }

  @Test
  void aLongChainOfDependentReadsGetsItsOwnBatch() {
    for (int i = 0; i < 30; i++) {
      redis.run("SET k" + i + " k" + (i + 1));
    }
    Client client = redis.connect();
    balancer.batches = 0;
    assertThat(client.pipeline("INCR n", "FOLLOW k0", "INCR n"))
        .containsExactly(integer(1), bulk("k30"), integer(2));
    assertThat(balancer.batches).isEqualTo(3);
  }

  @Test
  void aSlowScriptHoldsUpNoOtherLane() {
    List<Runnable> running = new ArrayList<>();
    balancer.scripts = running::add;
    Client scripted = redis.connect();
    scripted.send("CALLS 'SET a 1'");
    assertThat(redis.run("INCR b")).isEqualTo(integer(1));
    assertThat(scripted.take()).isEmpty();
    running.getFirst().run();
    assertThat(scripted.await()).containsExactly(array(OK));
  }

  @Test
  void aScriptThatFindsNoThreadHasNoEffect() {
    balancer.scripts =
        task -> {
          throw new RejectedExecutionException();
        };
    RedisFixture.Client client = redis.connect();
    client.send("CALLS 'SET a 1'");
    redis.advance(Duration.ofMinutes(1));
    assertThat(textOf(client.await().getFirst())).startsWith("TRYAGAIN").contains("scripts");
    assertThat(redis.run("GET a")).isEqualTo(NULL);
  }

  @Test
  void selectInAScriptIsLocalAndForbiddenCallsGetRedisErrors() {
    assertThat(redis.pipeline("CALLS 'SELECT 3' 'SET a 1' NOPE GET MULTI", "GET a"))
        .containsExactly(
            array(
                OK,
                OK,
                Reply.error("ERR Unknown Redis command called from script"),
                Reply.error("ERR Wrong number of args calling Redis command from script"),
                Reply.error("ERR This Redis command is not allowed from script")),
            NULL);
    assertThat(redis.pipeline("SELECT 3", "CALLS_RO 'DEL a' 'GET a'").getLast())
        .isEqualTo(
            array(
                Reply.error("ERR Write commands are not allowed from read-only scripts."),
                bulk("1")));
  }

  @Test
  void aBugInOneCommandLeavesTheOthersAlone() {
    assertThat(redis.pipeline("SET a 1", "BUG a", "GET a"))
        .containsExactly(OK, EngineErrors.INTERNAL, bulk("1"));
  }

  @Test
  void aClosedConnectionGetsNoReplyAndItsLaneGoesOn() {
    Client gone = redis.connect();
    gone.send("INCR n");
    gone.session.close();
    assertThat(redis.run("INCR n")).isEqualTo(integer(2));
    assertThat(gone.take()).isEmpty();
  }

  @Test
  void aChangeToALargeCollectionSendsSplicesAndReadsNoCachedPage() {
    redis.run("RPUSH list " + String.join(" ", Collections.nCopies(400, "x".repeat(50))));

    groups.recording = true;
    assertThat(redis.run("LSET list 200 y")).isEqualTo(OK);
    assertThat(groups.queries).isEmpty();
    List<PartEdit> edits =
        commits().getFirst().getCommit().getPart().getOps(0).getPut().getEditsList();
    assertThat(edits).isNotEmpty().allMatch(edit -> CommandOperation.bytesOf(edit) < 200);
    assertThat(redis.addBalancer().connect().run("LINDEX list 200")).isEqualTo(bulk("y"));
  }

  @Test
  void aCollectionThatIsDeletedAndMadeAgainInOneBatchKeepsOnlyItsNewParts() {
    String elements = String.join(" ", Collections.nCopies(100, "x".repeat(50)));
    redis.run("RPUSH list " + elements);
    long parts = redis.storedParts();
    redis.run("RPUSH list " + elements);
    redis.pipeline("RPUSH list " + elements, "DEL list", "RPUSH list " + elements);
    assertThat(redis.storedParts()).isPositive().isEqualTo(parts);
    redis.pipeline("RPUSH list z", "SET list string");
    assertThat(redis.storedParts()).isZero();
  }
}
