package dev.flotilla.history;

import java.util.ArrayList;
import java.util.List;

/** Builds a history by hand from each operation's start time, end time, action and result. */
final class HistoryBuilder {
  static final String KEY = "k";

  private final List<RecordedOperation> operations = new ArrayList<>();

  static HistoryBuilder nothing() {
    return new HistoryBuilder();
  }

  static Action put(String value) {
    return new Action.Put(value, Condition.NONE);
  }

  static Action create(String value) {
    return new Action.Put(value, Condition.ABSENT);
  }

  static Action update(String value) {
    return new Action.Put(value, Condition.PRESENT);
  }

  static Action swap(long expected, String value) {
    return new Action.Put(value, new Condition.RevisionIs(expected));
  }

  static Action delete() {
    return new Action.Delete(Condition.NONE);
  }

  static Action deleteAt(long expected) {
    return new Action.Delete(new Condition.RevisionIs(expected));
  }

  static Action get() {
    return new Action.Get();
  }

  static Answer created(long revision) {
    return new Answer.Written(revision, false);
  }

  static Answer replaced(long revision) {
    return new Answer.Written(revision, true);
  }

  static Answer found(String value, long revision) {
    return new Answer.Found(value, revision);
  }

  static Answer absent() {
    return new Answer.Absent();
  }

  static Answer failed(long revision) {
    return new Answer.ConditionFailed(revision);
  }

  static Answer done() {
    return new Answer.Appended();
  }

  static Answer listed(String... elements) {
    return new Answer.Listed(List.of(elements));
  }

  HistoryBuilder ok(long call, long end, Action action, Answer answer) {
    return add(call, end, action, new Completion.Ok(answer));
  }

  HistoryBuilder open(long call, Action action) {
    return add(call, RecordedOperation.NEVER, action, Completion.INDETERMINATE);
  }

  HistoryBuilder refused(long call, long end, Action action) {
    return add(call, end, action, Completion.REFUSED);
  }

  private HistoryBuilder add(long call, long end, Action action, Completion completion) {
    int id = operations.size() + 1;
    operations.add(new RecordedOperation(id, id, KEY, action, call, end, completion));
    return this;
  }

  List<RecordedOperation> operations() {
    return List.copyOf(operations);
  }

  History history() {
    return new History(operations);
  }
}
