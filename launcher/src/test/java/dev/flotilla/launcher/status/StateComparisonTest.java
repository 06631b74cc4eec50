package dev.flotilla.launcher.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StateComparisonTest {
  private final StateComparison comparison = new StateComparison();

  private void add(String node, long index, String hash) {
    comparison.add("g1", node, index, hash);
  }

  private StateComparison.Verdict verdict() {
    return comparison.verdicts().getFirst();
  }

  @Test
  void equalHashesAtOneIndexAreEqualReplicas() {
    add("n1", 7, "a");
    add("n2", 7, "a");
    add("n3", 7, "a");
    assertThat(comparison.isComplete()).isTrue();
    assertThat(verdict())
        .isEqualTo(
            new StateComparison.Verdict(
                "g1", List.of("n1", "n2", "n3"), 7, "a", List.of(), List.of()));
  }

  @Test
  void replicasAreComparedAtACommonIndexFromDifferentPolls() {
    add("n1", 7, "a");
    add("n2", 6, "b");
    add("n3", 5, "c");
    assertThat(comparison.isComplete()).isFalse();
    add("n1", 9, "d");
    add("n2", 7, "a");
    add("n3", 6, "b");
    assertThat(comparison.isComplete()).isTrue();
    assertThat(verdict().differing()).isEmpty();
  }

  @Test
  void theReplicaThatDisagreesWithTheMajorityIsReported() {
    add("n1", 7, "a");
    add("n2", 7, "x");
    add("n3", 7, "a");
    assertThat(verdict().differing()).containsExactly("n2");
    assertThat(verdict().same()).containsExactly("n1", "n3");
    assertThat(comparison.isComplete()).isTrue();
  }

  @Test
  void aCorruptFirstReplicaIsTheOnlyOneThatDiffers() {
    add("n1", 7, "x");
    add("n2", 7, "a");
    add("n3", 7, "a");
    assertThat(verdict().differing()).containsExactly("n1");
    assertThat(verdict().same()).containsExactly("n2", "n3");
  }

  @Test
  void aGroupOfOneIsCompleteOnceItsReplicaAnswers() {
    add("n1", 0, null);
    assertThat(comparison.isComplete()).isFalse();
    add("n1", 7, "a");
    assertThat(comparison.isComplete()).isTrue();
    assertThat(verdict())
        .isEqualTo(new StateComparison.Verdict("g1", List.of("n1"), 7, "a", List.of(), List.of()));

    add("n2", 0, null);
    assertThat(comparison.isComplete()).isFalse();
    assertThat(verdict().notCompared()).containsExactly("n1", "n2");
  }

  @Test
  void aMismatchIsStillReportedAfterLaterHashesAgree() {
    add("n1", 7, "a");
    add("n2", 7, "x");
    add("n3", 7, "a");
    add("n1", 8, "b");
    add("n2", 8, "b");
    add("n3", 8, "b");
    assertThat(verdict().differing()).containsExactly("n2");
  }

  @Test
  void aReplicaThatDoesNotAnswerIsReportedAsNotCompared() {
    add("n1", 7, "a");
    add("n2", 7, "a");
    add("n3", 0, null);
    assertThat(comparison.isComplete()).isFalse();
    assertThat(verdict().notCompared()).containsExactly("n3");
  }
}
