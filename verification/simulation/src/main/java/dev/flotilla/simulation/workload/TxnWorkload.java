package dev.flotilla.simulation.workload;

import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.StateAudits;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients that send transactions. Each run uses a different random mix of list
 * appends, bank transfers, moves of a token between two keys, and random operations. Auxiliary
 * clients send Commit and Abort requests for transactions that have already ended ({@link
 * LateStepClient}), and non-transactional reads ({@link PlainReader}).
 */
public final class TxnWorkload {
  private static final int EXTRA_CLIENTS = 3;
  private static final long READ_RETRY_MILLIS = 100;

  /**
   * How long a client waits for a response before moving on to its next request. Without this
   * limit, a few faults would stall the whole workload.
   */
  private static final long MAX_WAIT_MILLIS = 80;

  private final World world;
  private final TxnChecker checker;
  private final KeyHistory history;
  private final ListAppends lists;
  private final BankTransfers bank;

  /**
   * Transactions that delete one of two keys and create the other, so that exactly one of them
   * holds a value (the token).
   */
  private final TokenMoves token;

  private final List<BiConsumer<TxnCaller, Runnable>> weightedKinds = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private final List<SequentialClient> auxiliaryClients = new ArrayList<>();
  private @Nullable JobWorkload jobs;
  private int finalReadsLeft;

  TxnWorkload(World world, WorkloadPlan plan, TxnChecker checker, KeyHistory history) {
    this.history = history;
    this.world = world;
    this.checker = checker;
    lists = new ListAppends(world, 2 + plan.keys() / 8);
    bank = new BankTransfers(world, 2 + plan.keys() / 4);
    token = new TokenMoves(world);
    // The arbitrary id selects an independent random generator.
    SplittableRandom random = world.randomStream(24_001, /* sequence= */ 0);
    for (BiConsumer<TxnCaller, Runnable> kind :
        List.<BiConsumer<TxnCaller, Runnable>>of(
            lists::begin, bank::begin, token::begin, new MixedTransactions(plan)::begin)) {
      for (int weight = 1 << (2 * random.nextInt(3)); weight > 0; weight--) {
        weightedKinds.add(kind);
      }
    }
    for (int i = 0; i < plan.clients() + EXTRA_CLIENTS; i++) {
      clients.add(new Client(world, plan, random.split()));
    }
    List<String> allKeys =
        Stream.of(lists.keys(), bank.accounts(), token.keys(), MixedTransactions.KEYS)
            .flatMap(List::stream)
            .toList();
    auxiliaryClients.add(new LateStepClient(world, plan, checker, allKeys, random.split()));
    for (List<String> keys : List.of(bank.accounts(), token.keys(), MixedTransactions.KEYS)) {
      auxiliaryClients.add(new PlainReader(world, plan, history, keys, random.split()));
    }
  }

  private final class Client extends SequentialClient {
    private final TxnCaller caller;

    Client(World world, WorkloadPlan plan, SplittableRandom random) {
      super(world, plan, random);
      caller = new TxnCaller(world, plan, random.split());
    }

    @Override
    void begin() {
      AtomicBoolean continued = new AtomicBoolean();
      Runnable continueOnce =
          () -> {
            if (!continued.getAndSet(true)) {
              scheduleNext();
            }
          };
      weightedKinds.get(random.nextInt(weightedKinds.size())).accept(caller, continueOnce);
      world.afterMillis(MAX_WAIT_MILLIS, continueOnce);
    }

    @Override
    void stop() {
      super.stop();
      caller.stop();
    }
  }

  List<SequentialClient> clients() {
    List<SequentialClient> all = new ArrayList<>(clients);
    all.addAll(auxiliaryClients);
    return all;
  }

  /** Adds a job queue, and returns its client. */
  SequentialClient addJobs() {
    jobs = new JobWorkload(world);
    return jobs;
  }

  /** Checks the job queue in a restored cluster, if the run has one. */
  public void checkRestoredJobs(Collection<StateMachine> groups) {
    if (jobs != null) {
      jobs.checker.checkRestored(groups);
    }
  }

  public BankTransfers bank() {
    return bank;
  }

  public TxnChecker checker() {
    return checker;
  }

  List<String> unfinished() {
    return clients.stream().allMatch(client -> client.caller.isIdle())
        ? checker.unfinished()
        : List.of("transactions are still under way");
  }

  /**
   * Starts the checks at the end of a run: no transaction has left state behind, and all lists and
   * accounts are read once more.
   */
  void beginFinalRead() {
    for (int group : world.groups()) {
      Host leader = world.isMvccGroup(group) ? null : world.leader(group);
      StateMachine machine = leader == null ? null : leader.stateMachine(group);
      if (machine != null) {
        StateAudits.requireNoTransactionState(
            machine, "no lock or decision is left after the faults");
      }
    }
    finalReadsLeft = 2;
    readUntilSuccessful(lists::readAll);
    readUntilSuccessful(bank::readAtEnd);
  }

  private void readUntilSuccessful(BiConsumer<TxnCaller, Consumer<Boolean>> read) {
    read.accept(
        clients.getFirst().caller,
        succeeded -> {
          if (succeeded) {
            finalReadsLeft--;
          } else {
            world.afterMillis(READ_RETRY_MILLIS, () -> readUntilSuccessful(read));
          }
        });
  }

  boolean isFinalReadComplete() {
    return finalReadsLeft == 0;
  }

  int checkHistory() {
    // No token move that was reported as rejected may have taken effect.
    token.checkRefused(history);
    return lists.checkHistory();
  }
}
