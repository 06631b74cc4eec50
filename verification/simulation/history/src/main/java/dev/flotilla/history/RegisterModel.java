package dev.flotilla.history;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of a single key with get, conditional put and delete, and increment,
 * for the linearizability check. A key's revision strictly increases with every write and delete,
 * so it serves as the rank, by which the search for a linearization is pruned: once a state's
 * revision exceeds that of a response which has yet to be placed, no later state can produce that
 * response. Revisions may have gaps, because the keys of a slot share a counter.
 *
 * <p>After a write without a response, only a lower bound of the revision is known, until a later
 * response reveals the exact value. Tracking only the lower bound loses no precision: because gaps
 * are allowed, a later revision is consistent with some choice if and only if it is consistent with
 * the lowest one.
 */
final class RegisterModel implements Model<RegisterModel.State> {

  /**
   * The state of the key.
   *
   * @param value the value, or null if the key is absent
   * @param exact whether {@code revision} is exact rather than a lower bound
   * @param revision the revision of the last write, or for an absent key a lower bound on the
   *     revision of its last delete
   */
  record State(@Nullable String value, boolean exact, long revision) {
    boolean present() {
      return value != null;
    }

    boolean allowsRevision(long observed) {
      return present() && (exact ? observed == revision : observed >= revision);
    }
  }

  private static final long IMPOSSIBLE = -1;

  @Override
  public State initial() {
    return new State(null, /* exact= */ false, 0);
  }

  @Override
  public @Nullable State applyCompleted(State state, Action action, Answer answer) {
    return switch (action) {
      case Action.Put put ->
          switch (answer) {
            case Answer.Written written -> applyWrite(state, put.value(), put.condition(), written);
            case Answer.ConditionFailed failed ->
                applyFailedCondition(state, put.condition(), failed.revision());
            default -> throw Model.unexpected(answer);
          };
      case Action.Delete delete ->
          switch (answer) {
            case Answer.Written written when written.existed() ->
                applyWrite(state, null, delete.condition(), written);
            // A delete may return the value that it removed.
            case Answer.Found deleted ->
                deleted.value().equals(state.value())
                        && state.allowsRevision(deleted.revision())
                        && revisionBefore(state, delete.condition()) != IMPOSSIBLE
                    ? new State(null, /* exact= */ false, deleted.revision() + 1)
                    : null;
            case Answer.Written written -> isNoOpDelete(state, delete, written) ? state : null;
            case Answer.ConditionFailed failed ->
                applyFailedCondition(state, delete.condition(), failed.revision());
            default -> throw Model.unexpected(answer);
          };
      case Action.Get _ ->
          switch (answer) {
            case Answer.Found found ->
                found.value().equals(state.value()) && state.allowsRevision(found.revision())
                    ? new State(state.value(), /* exact= */ true, found.revision())
                    : null;
            case Answer.Absent _ -> state.present() ? null : state;
            default -> throw Model.unexpected(answer);
          };
      case Action.Increment increment ->
          switch (answer) {
            case Answer.Incremented incremented ->
                incremented.sum() == numericValue(state) + increment.delta()
                        && incremented.sum() >= increment.min()
                    ? applyWrite(
                        state,
                        Long.toString(incremented.sum()),
                        Condition.NONE,
                        new Answer.Written(incremented.revision(), incremented.existed()))
                    : null;
            case Answer.BelowMinimum refused ->
                refused.value() == numericValue(state)
                        && refused.value() + increment.delta() < increment.min()
                    ? observeRevision(state, refused.revision())
                    : null;
            default -> throw Model.unexpected(answer);
          };
      default -> throw Model.unexpected(action);
    };
  }

  /** Returns the value as a number, treating an absent key as 0. */
  private static long numericValue(State state) {
    return state.value() == null ? 0 : Long.parseLong(state.value());
  }

  @Override
  public @Nullable State applyIndeterminate(State state, Action action) {
    return switch (action) {
      case Action.Put put -> {
        long before = revisionBefore(state, put.condition());
        yield before == IMPOSSIBLE ? null : new State(put.value(), /* exact= */ false, before + 1);
      }
      case Action.Delete delete -> {
        long before = state.present() ? revisionBefore(state, delete.condition()) : IMPOSSIBLE;
        yield before == IMPOSSIBLE ? null : new State(null, /* exact= */ false, before + 1);
      }
      case Action.Increment increment -> {
        long sum = numericValue(state) + increment.delta();
        yield sum < increment.min()
            ? null
            : new State(Long.toString(sum), /* exact= */ false, state.revision() + 1);
      }
      default -> throw Model.unexpected(action);
    };
  }

  @Override
  public long rank(State state) {
    return state.revision();
  }

  @Override
  public long rank(Answer answer) {
    long observed =
        switch (answer) {
          case Answer.Written written -> written.revision();
          case Answer.ConditionFailed failed -> failed.revision();
          case Answer.Found found -> found.revision();
          case Answer.Incremented incremented -> incremented.revision();
          case Answer.BelowMinimum refused -> refused.revision();
          case Answer.Absent _, Answer.Appended _, Answer.Listed _ -> 0;
        };
    return observed == 0 ? UNRANKED : observed; // an absent key shows no revision
  }

  /**
   * Returns whether every continuation that is possible from {@code other} is also possible from
   * {@code state}.
   */
  @Override
  public boolean subsumes(State state, State other) {
    return Objects.equals(state.value(), other.value())
        && (state.exact()
            ? other.exact() && state.revision() == other.revision()
            : state.revision() <= other.revision());
  }

  private static boolean isNoOpDelete(State state, Action.Delete delete, Answer.Written written) {
    return !state.present()
        && written.revision() == 0
        && (delete.condition() instanceof Condition.None
            || delete.condition() instanceof Condition.Absent);
  }

  /**
   * Returns the state after a successful write, or null if the response is impossible.
   *
   * @param value the new value, or null for the delete of a key that was present
   */
  private static @Nullable State applyWrite(
      State state, @Nullable String value, Condition condition, Answer.Written written) {
    long before = revisionBefore(state, condition);
    boolean consistent =
        before != IMPOSSIBLE && written.existed() == state.present() && written.revision() > before;
    return consistent ? new State(value, value != null, written.revision()) : null;
  }

  /**
   * Returns the lower bound of the key's revision if the condition can hold, or else {@link
   * #IMPOSSIBLE}.
   */
  private static long revisionBefore(State state, Condition condition) {
    return switch (condition) {
      case Condition.None _ -> state.revision();
      case Condition.Absent _ -> state.present() ? IMPOSSIBLE : state.revision();
      case Condition.Present _ -> state.present() ? state.revision() : IMPOSSIBLE;
      case Condition.RevisionIs expected ->
          state.allowsRevision(expected.revision()) ? expected.revision() : IMPOSSIBLE;
    };
  }

  private static @Nullable State applyFailedCondition(
      State state, Condition condition, long observed) {
    boolean present = observed != 0;
    boolean fails =
        switch (condition) {
          case Condition.None _ -> false;
          case Condition.Absent _ -> present;
          case Condition.Present _ -> !present;
          case Condition.RevisionIs expected -> !present || expected.revision() != observed;
        };
    return fails ? observeRevision(state, observed) : null;
  }

  /**
   * Returns the state after a response that only reveals the key's revision (0 for an absent key),
   * or null if that revision is impossible.
   */
  private static @Nullable State observeRevision(State state, long observed) {
    if (observed == 0) {
      return state.present() ? null : state;
    }
    return state.allowsRevision(observed)
        ? new State(state.value(), /* exact= */ true, observed)
        : null;
  }
}
