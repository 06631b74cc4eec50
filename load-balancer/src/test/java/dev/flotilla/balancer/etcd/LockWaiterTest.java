package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that want one lock through two balancers, and may hang up at any moment. */
final class LockWaiterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Permit PERMIT = TestGates.permit();
  private static final ByteString NAME = ByteString.copyFromUtf8("L");

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final List<LockQueues> balancers = List.of(balancer(1), balancer(2));
  private final List<Client> clients = LongStream.rangeClosed(1, 4).mapToObj(Client::new).toList();

  @AfterEach
  void close() {
    keyspace.close();
  }

  private LockQueues balancer(long seed) {
    EtcdStore store =
        new EtcdStore(keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));
    return new LockQueues(
        new OpenCalls(store, world.loop(seed), new MemoryPool(MemoryPlan.SMALLEST)));
  }

  /** A client with one lease and at most one call in progress. */
  private final class Client {
    final long lease;
    Call call = new Call(this);
    boolean holds;

    Client(long lease) {
      this.lease = lease;
      this.call.over = true;
      GrantLease grant = GrantLease.newBuilder().setId(lease).setTtlSeconds(1_000).build();
      execute(Command.newBuilder().setGrantLease(grant));
    }

    void ask(LockQueues balancer, String value) {
      call = new Call(this);
      new LockWaiter<>(
          balancer,
          new EtcdCall(PERMIT, null, false),
          call,
          NAME,
          ByteString.copyFromUtf8(value),
          lease,
          "expired",
          acquired -> acquired);
    }

    void unlock() {
      holds = false;
      execute(
          Command.newBuilder()
              .setTxn(
                  TxnRequest.newBuilder().addSuccess(LockKeys.delete(LockKeys.key(NAME, lease)))));
    }
  }

  private static final class Call extends FakeClient<LockWaiter.Acquired> {
    private final Client client;

    Call(Client client) {
      this.client = client;
    }

    @Override
    public void onNext(LockWaiter.Acquired acquired) {
      client.holds |= !isCancelled();
    }
  }

  private void execute(Command.Builder command) {
    balancers.getFirst().store.execute(command.build(), CallOptions.DEFAULT).join();
  }

  private long keys() {
    Query all = Query.newBuilder().setRange(LockKeys.candidates(NAME)).build();
    return balancers
        .getFirst()
        .store
        .read(all, CallOptions.DEFAULT)
        .join()
        .result()
        .getRange()
        .getResponse()
        .getCount();
  }

  /**
   * An election's leader updates its value by campaigning again. Cancelling that call must not cost
   * it the lock.
   */
  @Test
  void theHolderKeepsTheLockWhenItCancelsASecondLockCall() {
    Client leader = clients.getFirst();
    leader.ask(balancers.getFirst(), "a");
    world.run();
    assertThat(leader.holds).isTrue();

    for (int tasks = 0; tasks < 10; tasks++) {
      leader.ask(balancers.get(tasks % 2), "b" + tasks);
      for (int i = 0; i < tasks; i++) {
        world.runOne();
      }
      leader.call.hangUp();
      world.pass(SECOND);

      assertThat(keys()).as("after %d tasks", tasks).isEqualTo(1);
    }
  }

  @Test
  void aWaiterKeepsItsPlaceWhileTheGroupIsOverloaded() {
    Client holder = clients.getFirst();
    Client waiter = clients.getLast();
    for (int tasks = 0; tasks < 10; tasks++) {
      holder.ask(balancers.getFirst(), "");
      world.run();
      waiter.ask(balancers.getFirst(), "");
      world.run();
      holder.unlock();
      for (int i = 0; i < tasks; i++) {
        world.runOne();
      }
      keyspace.trouble(Trouble.OVERLOADED);
      world.pass(2 * SECOND);
      keyspace.trouble(Trouble.NONE);
      world.pass(2 * SECOND);

      assertThat(waiter.holds).as("after %d tasks", tasks).isTrue();
      waiter.unlock();
    }
  }

  /** At no time do two clients have the lock, and everybody who waits for it gets it. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
  void oneClientAtATimeHasTheLock(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 1_000; step++) {
      Client client = clients.get(random.nextInt(clients.size()));
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> {
          if (client.call.over) {
            client.ask(balancers.get(random.nextInt(2)), "v" + random.nextInt(2));
          }
        }
        case 3 -> client.call.hangUp();
        case 4 -> {
          keyspace.trouble(Trouble.NONE);
          if (client.call.over && client.holds) {
            client.unlock();
          }
        }
        case 5 -> keyspace.trouble(Trouble.values()[random.nextInt(4)]);
        case 6 -> world.pass(SECOND);
        default -> {
          for (int i = random.nextInt(6); i > 0; i--) {
            world.runOne();
          }
        }
      }
      assertThat(clients.stream().filter(one -> one.holds)).hasSizeLessThanOrEqualTo(1);
    }
    keyspace.trouble(Trouble.NONE);
    world.run();
    for (Client client : clients) {
      if (client.call.over && !client.holds) {
        client.ask(balancers.getFirst(), "last");
      }
    }
    for (int served = 0; served < clients.size(); served++) {
      world.pass(100 * SECOND);
      assertThat(clients.stream().filter(one -> one.holds)).as("somebody's turn").hasSize(1);
      clients.stream().filter(one -> one.holds).forEach(Client::unlock);
    }
    world.pass(100 * SECOND);
    assertThat(keys()).isZero();
  }
}
