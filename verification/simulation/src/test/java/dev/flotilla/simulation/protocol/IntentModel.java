package dev.flotilla.simulation.protocol;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/**
 * An explicit-state model of the large transactions of {@code dev.flotilla.kv.intent}. It needs no
 * other class: {@code java IntentModel.java} prints the shortest failing run for each removed rule.
 *
 * <p>Slot 0 has key 0. Slot 1 has key 1, a collection of a root and a page, and key 2. One attempt
 * adds 10 to keys, and another client adds 1. A slot is one linearizable object, so Raft and moves
 * are left to the simulator, as are wait-die and the ballots.
 *
 * <p>A message that was sent can arrive again at any later time, or lose its answer. The lease can
 * end at any time. Every state is compared with a store in which transactions are atomic: as a
 * reader sees it, after the coordinator's death, and after a restore.
 */
final class IntentModel {
  enum Rule {
    BEGIN_COMES_FIRST,
    LOCK_COMES_BEFORE_READ,
    OWNER_WAITS_FOR_ORDINARY_LOCK,
    WRITERS_WAIT,
    LOCKED_KEY_DOES_NOT_EXPIRE,
    SECOND_LOCK_KEEPS_THE_WRITE,
    STAGE_NEEDS_THE_INTENT,
    NEW_INTENT_GETS_NEW_PAGE_ID,
    READERS_WAIT,
    PAGE_READERS_WAIT,
    COMMIT_WAITS_FOR_ACKNOWLEDGEMENTS,
    COMMIT_NEEDS_UNDECIDED_PRIMARY,
    COMMIT_NEEDS_NUMBER_OF_BEGIN,
    COMMIT_MARKS_THE_PRIMARY,
    SECOND_COMMIT_MEETS_THE_SESSION,
    NO_ROLLBACK_WHILE_COMMIT_IS_IN_DOUBT,
    READ_ONLY_ENDS_WITH_RENEW,
    HEADER_KEEPS_ITS_OUTCOME,
    DECIDED_HEADER_REFUSES_STEPS,
    DECISION_LISTS_NUMBERS,
    ROOT_COMES_LAST,
    ABORT_DROPS_STAGED_PAGES,
    FORGET_WAITS_FOR_ALL_HEADERS,
    ABORT_RETURNS_THE_DECISION,
    ABORT_MARKS_THE_PRIMARY,
    RESOLVER_LISTS_BEFORE_ABORT,
    RESTORE_FOLLOWS_DECISIONS,
    RESTORE_REMOVES_THE_PRIMARY
  }

  /** What the attempt does to the collection. With {@code READ} it writes no key at all. */
  enum Work {
    EDIT,
    REPLACE,
    READ
  }

  /** The activity that runs concurrently with the attempt and the resolver. */
  enum Rival {
    NONE,
    WRITER,
    RESTORE
  }

  /**
   * A configuration to explore.
   *
   * @param faults how many of the coordinator's messages take effect without the coordinator
   *     getting the response
   */
  record Setup(Work work, int anchor, Rival rival, int faults) {}

  /**
   * @param failure the shortest run that fails, or empty
   */
  record Result(int states, List<String> failure) {}

  static final List<Setup> SETUPS =
      List.of(
          new Setup(Work.READ, 0, Rival.WRITER, 0),
          new Setup(Work.EDIT, 0, Rival.WRITER, 2),
          new Setup(Work.EDIT, 0, Rival.RESTORE, 1),
          new Setup(Work.REPLACE, 1, Rival.NONE, 3),
          new Setup(Work.EDIT, 0, Rival.NONE, 3),
          new Setup(Work.READ, 0, Rival.WRITER, 2));

  private enum Kind {
    BEGIN,
    LOCK,
    READ,
    STAGE,
    PREPARE,
    COMMIT,
    RENEW
  }

  private record Call(Kind kind, int key) {}

  private record Edge(State from, String action) {}

  private static final int SLOTS = 2;
  private static final int KEYS = 3;
  private static final int COLLECTION = 1;
  private static final int PAGE_IDS = 12;

  // A header's outcome.
  private static final byte UNDECIDED = 0;
  private static final byte COMMITTED = 1;
  private static final byte ABORTED = 2;

  /** An intent without a write. An intent with a write holds the new value. */
  private static final byte LOCKED = -1;

  // Offsets into a state, where 0 means none. First comes what a backup holds.
  private static final int EXPECTED = 0;
  private static final int VALUE = EXPECTED + KEYS;
  private static final int INTENT = VALUE + KEYS;
  private static final int HEADER = INTENT + KEYS;
  private static final int OUTCOME = HEADER + SLOTS;
  private static final int DECISION = OUTCOME + SLOTS;
  private static final int PAGE = DECISION + SLOTS;
  private static final int ROOT_ID = PAGE + PAGE_IDS;
  private static final int STAGED_ID = ROOT_ID + 1;
  private static final int SESSION = STAGED_ID + 1;
  private static final int BACKUP = SESSION + 1;
  private static final int REVISION = 2 * BACKUP;

  // The coordinator.
  private static final int NEXT_CALL = REVISION + SLOTS;
  private static final int ENDED = NEXT_CALL + 1;
  private static final int SEEN = ENDED + 1;
  private static final int NUMBER = SEEN + KEYS;

  // The messages of the second phase, which can arrive any number of times.
  private static final int LISTED = NUMBER + SLOTS;
  private static final int ROLLBACK_SENT = LISTED + SLOTS;
  private static final int RESOLVE_SENT = ROLLBACK_SENT + SLOTS;
  private static final int CONFIRMED = RESOLVE_SENT + SLOTS;

  private static final int FAULTS = CONFIRMED + SLOTS;
  private static final int RIVAL_STEPS = FAULTS + 1;

  /** The write of an ordinary transaction that has committed, and still locks key 2. */
  private static final int ORDINARY_LOCK = RIVAL_STEPS + 1;

  private final Setup setup;
  private final int anchor;
  private final Set<Rule> removed;
  private final List<Call> calls = new ArrayList<>();
  private final Map<State, Edge> reached = new HashMap<>();
  private final Queue<State> queue = new ArrayDeque<>();
  private final List<String> failure = new ArrayList<>();

  private IntentModel(Setup setup, Set<Rule> removed) {
    this.setup = setup;
    this.anchor = setup.anchor;
    this.removed = removed;
    for (int key = KEYS - 1; key >= 0; key--) {
      List<Call> pair = List.of(new Call(Kind.LOCK, key), new Call(Kind.READ, key));
      calls.addAll(holds(Rule.LOCK_COMES_BEFORE_READ) ? pair : pair.reversed());
    }
    calls.add(holds(Rule.BEGIN_COMES_FIRST) ? 0 : 2, new Call(Kind.BEGIN, anchor));
    if (setup.work != Work.READ) {
      calls.add(new Call(Kind.STAGE, COLLECTION));
      for (int key = 0; key < KEYS; key++) {
        calls.add(new Call(Kind.PREPARE, key));
      }
    }
    calls.add(new Call(setup.work == Work.READ ? Kind.RENEW : Kind.COMMIT, anchor));
  }

  public static void main(String[] args) {
    System.out.println("All rules: " + check(EnumSet.noneOf(Rule.class)));
    for (Rule rule : Rule.values()) {
      System.out.println("Without " + rule + ": " + check(EnumSet.of(rule)));
    }
  }

  /** Searches the setups breadth first, until one fails. */
  static Result check(Set<Rule> removed) {
    int states = 0;
    for (Setup setup : SETUPS) {
      IntentModel model = new IntentModel(setup, removed);
      model.search();
      states += model.reached.size();
      if (!model.failure.isEmpty()) {
        return new Result(states, model.failure);
      }
    }
    return new Result(states, List.of());
  }

  private boolean holds(Rule rule) {
    return !removed.contains(rule);
  }

  private static int slotOf(int key) {
    return Math.min(key, 1);
  }

  private void search() {
    explore(new State(new byte[ORDINARY_LOCK + 1]), setup.toString(), State::fill);
    while (!queue.isEmpty() && failure.isEmpty()) {
      State state = queue.remove();
      exploreCoordinator(state);
      exploreResolver(state);
      exploreRival(state);
    }
  }

  private void explore(State from, String action, Consumer<State> change) {
    if (!failure.isEmpty()) {
      return;
    }
    State next = from.copy();
    try {
      change.accept(next);
      if (!next.equals(from) && reached.putIfAbsent(next, new Edge(from, action)) == null) {
        next.judge();
        queue.add(next);
      }
    } catch (IllegalStateException violation) {
      failure.add(action + ": " + violation.getMessage());
      for (Edge edge = reached.get(from); edge != null; edge = reached.get(edge.from)) {
        failure.addFirst(edge.action);
      }
    }
  }

  private void exploreCoordinator(State state) {
    int next = state.at[NEXT_CALL];
    Call call = calls.get(next);
    if (!state.has(ENDED)) {
      explore(state, call.kind + " " + call.key, s -> s.coordinate(call));
      if (call.kind != Kind.COMMIT || !holds(Rule.NO_ROLLBACK_WHILE_COMMIT_IS_IN_DOUBT)) {
        explore(state, "give up", State::rollBack);
      }
      if (call.kind == Kind.PREPARE && !holds(Rule.COMMIT_WAITS_FOR_ACKNOWLEDGEMENTS)) {
        explore(state, "lose PREPARE", s -> s.at[NEXT_CALL]++);
      }
    }
    if (state.at[FAULTS] < setup.faults) {
      for (Call late : calls.subList(0, next + 1)) {
        explore(
            state,
            "unheard " + late.kind + " " + late.key,
            s -> {
              s.apply(late);
              if (!s.equals(state)) {
                s.at[FAULTS]++;
              }
            });
      }
    }
  }

  /** Any number of resolvers. The coordinator's own second phase sends the same messages. */
  private void exploreResolver(State state) {
    for (int slot : List.of(0, 1)) {
      if (state.has(HEADER + slot)) {
        explore(state, "list " + slot, s -> s.at[LISTED + slot] = 1);
      }
      if (state.has(LISTED + slot) || !holds(Rule.RESOLVER_LISTS_BEFORE_ABORT)) {
        explore(
            state,
            "ABORT for " + slot,
            s -> {
              if (s.abort(slot) == 0) {
                s.at[ROLLBACK_SENT + slot] = 1;
              }
            });
      }
      if (state.has(ROLLBACK_SENT + slot)) {
        explore(state, "roll back " + slot, s -> s.resolve(slot, 0));
      }
      if (state.has(RESOLVE_SENT + slot)) {
        explore(
            state,
            "RESOLVE " + slot,
            s -> {
              s.resolve(slot, s.at[RESOLVE_SENT + slot]);
              if (!s.has(HEADER + slot)) {
                s.at[CONFIRMED + slot] = 1;
              }
            });
      }
    }
    if ((state.has(CONFIRMED) && state.has(CONFIRMED + 1))
        || !holds(Rule.FORGET_WAITS_FOR_ALL_HEADERS)) {
      explore(state, "FORGET", State::forget);
    }
  }

  private void exploreRival(State state) {
    if (setup.rival == Rival.RESTORE && state.at[RIVAL_STEPS] < 2) {
      explore(
          state,
          state.has(RIVAL_STEPS) ? "restore" : "cut",
          s -> {
            if (s.at[RIVAL_STEPS]++ == 0) {
              System.arraycopy(s.restored().at, 0, s.at, BACKUP, BACKUP);
            } else {
              System.arraycopy(s.at, BACKUP, s.at, 0, BACKUP);
            }
          });
    } else if (setup.rival == Rival.WRITER && !state.has(RIVAL_STEPS)) {
      if (!state.has(INTENT + 2) || !holds(Rule.WRITERS_WAIT)) {
        explore(state, "write 2", s -> s.write(VALUE + 2, s.at[VALUE + 2] + 1));
        explore(state, "ordinary commit", s -> s.write(ORDINARY_LOCK, s.at[VALUE + 2] + 1));
      }
      if (!state.has(INTENT + 2) || !holds(Rule.LOCKED_KEY_DOES_NOT_EXPIRE)) {
        explore(state, "expire 2", s -> s.write(VALUE + 2, 0));
      }
    }
    explore(state, "ordinary resolve", State::resolveOrdinary);
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  private final class State {
    final byte[] at;

    State(byte[] at) {
      this.at = at;
    }

    State copy() {
      return new State(at.clone());
    }

    boolean has(int offset) {
      return at[offset] != 0;
    }

    void fill() {
      Arrays.fill(at, EXPECTED, VALUE + KEYS, (byte) 1);
      at[PAGE] = 1;
    }

    void write(int offset, int value) {
      at[RIVAL_STEPS]++;
      at[offset] = (byte) value;
      at[EXPECTED + 2] = (byte) value;
    }

    void resolveOrdinary() {
      if (has(ORDINARY_LOCK)) {
        at[VALUE + 2] = at[ORDINARY_LOCK];
        at[ORDINARY_LOCK] = 0;
      }
    }

    void coordinate(Call call) {
      int slot = slotOf(call.key);
      if (call.kind == Kind.READ) {
        if (call.key != 2 || !has(ORDINARY_LOCK) || !holds(Rule.OWNER_WAITS_FOR_ORDINARY_LOCK)) {
          at[SEEN + call.key] = at[VALUE + call.key];
          at[NEXT_CALL]++;
        }
      } else if (!apply(call)) {
        rollBack();
      } else if (call.kind == Kind.RENEW) {
        requireCurrentReads();
        rollBack();
      } else if (call.kind == Kind.COMMIT) {
        at[ENDED] = COMMITTED;
      } else {
        if (call.kind == Kind.BEGIN || slot != anchor) {
          at[NUMBER + slot] = at[HEADER + slot];
        }
        at[NEXT_CALL]++;
      }
    }

    void rollBack() {
      at[ENDED] = ABORTED;
      Arrays.fill(at, ROLLBACK_SENT, ROLLBACK_SENT + SLOTS, (byte) 1);
    }

    /** Returns whether the slot accepts the call. */
    boolean apply(Call call) {
      return switch (call.kind) {
        case READ -> true;
        case BEGIN -> open(anchor);
        case LOCK -> open(slotOf(call.key)) && lock(call.key);
        case STAGE -> open(slotOf(call.key)) && stage();
        case PREPARE -> open(slotOf(call.key)) && prepare(call.key);
        case COMMIT -> commit();
        case RENEW -> hasPrimary() || !holds(Rule.READ_ONLY_ENDS_WITH_RENEW);
      };
    }

    boolean open(int slot) {
      if (!has(HEADER + slot)) {
        at[HEADER + slot] = ++at[REVISION + slot];
      }
      return !has(OUTCOME + slot) || !holds(Rule.DECIDED_HEADER_REFUSES_STEPS);
    }

    boolean lock(int key) {
      if (!has(INTENT + key) || !holds(Rule.SECOND_LOCK_KEEPS_THE_WRITE)) {
        at[INTENT + key] = LOCKED;
      }
      return true;
    }

    boolean stage() {
      if (!has(INTENT + COLLECTION) && holds(Rule.STAGE_NEEDS_THE_INTENT)) {
        return false;
      }
      at[STAGED_ID] = holds(Rule.NEW_INTENT_GETS_NEW_PAGE_ID) ? at[HEADER + 1] : 1;
      at[PAGE + at[STAGED_ID]] = written(COLLECTION);
      return true;
    }

    boolean prepare(int key) {
      if (has(INTENT + key)) {
        at[INTENT + key] = written(key);
      }
      return has(INTENT + key);
    }

    byte written(int key) {
      return (byte) (at[SEEN + key] + 10);
    }

    boolean hasPrimary() {
      return has(HEADER + anchor)
          && (!has(OUTCOME + anchor) || !holds(Rule.COMMIT_NEEDS_UNDECIDED_PRIMARY))
          && (at[HEADER + anchor] == at[NUMBER + anchor]
              || !holds(Rule.COMMIT_NEEDS_NUMBER_OF_BEGIN));
    }

    boolean commit() {
      if (has(DECISION) || (has(SESSION) && holds(Rule.SECOND_COMMIT_MEETS_THE_SESSION))) {
        return true;
      }
      if (!hasPrimary()) {
        return false;
      }
      requireCurrentReads();
      for (int key = 0; key < KEYS; key++) {
        at[EXPECTED + key] = written(key);
      }
      at[SESSION] = 1;
      at[OUTCOME + anchor] = holds(Rule.COMMIT_MARKS_THE_PRIMARY) ? COMMITTED : UNDECIDED;
      System.arraycopy(at, NUMBER, at, DECISION, SLOTS);
      System.arraycopy(at, NUMBER, at, RESOLVE_SENT, SLOTS);
      return true;
    }

    void requireCurrentReads() {
      require(
          Arrays.equals(at, SEEN, SEEN + KEYS, at, EXPECTED, EXPECTED + KEYS),
          "the attempt succeeds with a stale read");
    }

    /** Returns the number that the decision lists for the slot, or 0. */
    int abort(int slot) {
      if (has(HEADER + anchor)
          && !has(OUTCOME + anchor)
          && !has(DECISION)
          && holds(Rule.ABORT_MARKS_THE_PRIMARY)) {
        at[OUTCOME + anchor] = ABORTED;
      }
      return has(HEADER + anchor) || holds(Rule.ABORT_RETURNS_THE_DECISION)
          ? at[DECISION + slot]
          : 0;
    }

    /** One step, which handles one record. */
    void resolve(int slot, int number) {
      if (!has(HEADER + slot)) {
        return;
      }
      if (!has(OUTCOME + slot) || !holds(Rule.HEADER_KEEPS_ITS_OUTCOME)) {
        boolean listed =
            holds(Rule.DECISION_LISTS_NUMBERS) ? number == at[HEADER + slot] : number != 0;
        at[OUTCOME + slot] = listed ? COMMITTED : ABORTED;
      }
      for (int key = 0; key < KEYS; key++) {
        if (slotOf(key) == slot && has(INTENT + key)) {
          resolveIntent(key, at[OUTCOME + slot] == COMMITTED && at[INTENT + key] != LOCKED);
          return;
        }
      }
      at[HEADER + slot] = 0;
      at[OUTCOME + slot] = UNDECIDED;
    }

    void resolveIntent(int key, boolean commits) {
      if (key == COLLECTION && has(STAGED_ID)) {
        byte staged = at[STAGED_ID];
        at[STAGED_ID] = 0;
        if (commits && setup.work == Work.REPLACE) {
          at[PAGE + at[ROOT_ID]] = 0;
          at[ROOT_ID] = staged;
        } else if (commits && holds(Rule.ROOT_COMES_LAST)) {
          at[PAGE + at[ROOT_ID]] = at[PAGE + staged];
          at[PAGE + staged] = 0;
          return;
        } else if (!commits && holds(Rule.ABORT_DROPS_STAGED_PAGES)) {
          at[PAGE + staged] = 0;
        }
      }
      if (commits) {
        at[VALUE + key] = at[INTENT + key];
      }
      at[INTENT + key] = 0;
    }

    void forget() {
      Arrays.fill(at, DECISION, DECISION + SLOTS, (byte) 0);
    }

    /** The state after the coordinator has died, and the resolver has finished. */
    State drained() {
      State end = copy();
      end.resolveOrdinary();
      for (int slot = 0; slot < SLOTS; slot++) {
        while (end.has(HEADER + slot)) {
          end.resolve(slot, end.abort(slot));
        }
      }
      return end;
    }

    State restored() {
      State end = copy();
      end.resolveOrdinary();
      for (int slot = 0; slot < SLOTS; slot++) {
        while (end.has(HEADER + slot)) {
          end.resolve(slot, holds(Rule.RESTORE_FOLLOWS_DECISIONS) ? at[DECISION + slot] : 0);
        }
      }
      end.forget();
      if (!holds(Rule.RESTORE_REMOVES_THE_PRIMARY)) {
        end.at[HEADER + anchor] = at[HEADER + anchor];
      }
      return end;
    }

    void judge() {
      require(at[ENDED] != ABORTED || !has(SESSION), "a committed attempt is reported as aborted");
      judgeReads("a reader sees a wrong value");
      drained().judgeEnd("the resolver leaves a wrong value");
      restored().judgeEnd("a restore leaves a wrong value");
    }

    void judgeReads(String otherwise) {
      for (int key = 0; key < KEYS; key++) {
        boolean waits =
            (at[INTENT + key] > 0 && holds(Rule.READERS_WAIT)) || (key == 2 && has(ORDINARY_LOCK));
        require(waits || at[VALUE + key] == at[EXPECTED + key], otherwise);
      }
      // A reader that got the root before Prepare can ask for its page at any later time.
      boolean waits = at[INTENT + COLLECTION] > 0 && holds(Rule.PAGE_READERS_WAIT);
      require(
          waits || at[PAGE + at[ROOT_ID]] == at[VALUE + COLLECTION], "a page and its root differ");
    }

    void judgeEnd(String otherwise) {
      judgeReads(otherwise);
      for (int id = 0; id < PAGE_IDS; id++) {
        require(!has(PAGE + id) || id == at[ROOT_ID], "a staged page is left behind");
      }
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof State state && Arrays.equals(at, state.at);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(at);
    }
  }
}
