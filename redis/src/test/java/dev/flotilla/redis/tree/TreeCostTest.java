package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.MemoryView.KEY;
import static dev.flotilla.redis.tree.PageSizes.STANDARD;
import static dev.flotilla.redis.tree.TreeFixture.TINY;
import static dev.flotilla.redis.tree.TreeFixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Counts the rounds, pages and bytes that operations on large collections need. */
class TreeCostTest {
  private static final ByteString JOB = text("j".repeat(500));

  private static TreeFixture<TreeList> jobs(int count) {
    TreeFixture<TreeList> list = TreeFixture.list(1, STANDARD);
    list.change(tree -> IntStream.range(0, count).forEach(_ -> tree.addLast(JOB)));
    return list;
  }

  @Test
  void manyLookupsNeedOneRoundPerLevelAndSendOnlySplices() {
    TreeFixture<TreeHash> hash = TreeFixture.hash(1, STANDARD);
    ByteString value = text("v".repeat(100));
    hash.change(tree -> IntStream.range(0, 10_000).forEach(i -> tree.put(text(i), value)));
    assertThat(hash.audit()).isEqualTo(2);

    assertThat(hash.<ByteString>askCold(tree -> tree.get(text(7)))).isEqualTo(value);
    assertThat(hash.view.pagesRead).isEqualTo(2);

    hash.changeCold(tree -> IntStream.range(0, 500).forEach(i -> tree.put(text(-i), text(i))));
    assertThat(hash.view.rounds).isEqualTo(3);
    assertThat(hash.view.bytesWritten).isLessThan(500 * 100);

    assertThat(hash.askCold(TreeHash::all)).hasSize(10_499);
    assertThat(hash.view.rounds).isEqualTo(3);
  }

  @Test
  void popsOfOneBatchReadTheirPagesTogether() {
    TreeFixture<TreeList> list = jobs(2000);
    list.view.forget();
    List<ByteString> popped =
        list.view.run(
            () -> IntStream.range(0, 256).mapToObj(_ -> list.step(TreeList::pollFirst)).toList());
    assertThat(popped).containsOnly(JOB);
    assertThat(list.view.rounds).isEqualTo(3);
  }

  @Test
  void pushesOfOneBatchDecodeTheirPagesOnce() {
    TreeFixture<TreeList> list = jobs(2000);
    list.changeCold(tree -> tree.addLast(JOB));
    list.view.reusedPages = 0;

    IntStream.range(0, 100).forEach(_ -> list.change(tree -> tree.addLast(JOB)));

    assertThat(list.view.reusedPages).isEqualTo(100 * list.audit());
  }

  @Test
  void popsOfASortedSetReadTheirMembersTogether() {
    TreeFixture<TreeZSet> set = TreeFixture.zset(1, STANDARD);
    set.change(tree -> IntStream.range(0, 10_000).forEach(i -> tree.put(text(i), i)));
    set.view.forget();
    set.view.run(
        () -> IntStream.range(0, 50).mapToObj(_ -> set.step(tree -> tree.poll(0, 1))).toList());
    assertThat(set.view.rounds).isLessThanOrEqualTo(6);
    assertThat(set.ask(TreeZSet::size)).isEqualTo(9950L);
  }

  @Test
  void searchReadsLittleForAnEarlyElementAndAllInFewRounds() {
    TreeFixture<TreeList> list = jobs(8000);
    list.changeCold(tree -> tree.find(JOB, 0, 8000, false, index -> index < 5));
    assertThat(list.view.pagesRead).isLessThan(25);

    list.changeCold(tree -> tree.find(JOB, 0, 8000, true, _ -> true));
    assertThat(list.view.pagesRead).isEqualTo(list.view.parts.size());
    assertThat(list.view.rounds).isLessThanOrEqualTo(12);
  }

  @Test
  void removingARangeSkipsItsLeaves() {
    TreeFixture<TreeList> list = jobs(8000);
    list.changeCold(tree -> tree.removeRange(2000, 6000));
    assertThat(list.view.pagesRead).isLessThan(25);
    assertThat(list.view.parts.size()).isBetween(1000, 1025);
    list.audit();
  }

  @Test
  void trimmingToAFewElementsWritesOnlyThoseAndKeepsTheExpiry() {
    TreeFixture<TreeList> list = jobs(8000);
    list.view.expire(KEY, 99);
    list.changeCold(tree -> tree.removeRange(5, 7995));
    assertThat(list.view.bytesWritten).isLessThan(6000);
    assertThat(list.view.item.expiresAtMillis()).isEqualTo(99);
    assertThat(list.ask(TreeList::all)).hasSize(10);
    list.audit();
  }

  @Test
  void largeElementIsNeitherInTheRootNorSentAgain() {
    TreeFixture<TreeHash> hash = TreeFixture.hash(1, STANDARD);
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    hash.change(tree -> tree.put(text("large"), large));
    for (int i = 0; i < 20; i++) {
      ByteString name = text(i);
      hash.change(tree -> tree.put(name, name));
      assertThat(hash.view.bytesWritten).isLessThan(500);
    }
    hash.change(tree -> IntStream.range(0, 20).forEach(i -> tree.remove(text(i))));
    assertThat(hash.view.parts).hasSize(1);
    assertThat(hash.view.item.value().size()).isLessThan(100);
    assertThat(hash.<ByteString>askCold(tree -> tree.get(text("large")))).isEqualTo(large);
  }

  @Test
  void membersThatDifferOnlyAtTheirEndsKeepTheRootSmall() {
    TreeFixture<TreeZSet> set = TreeFixture.zset(1, STANDARD);
    String prefix = "p".repeat(20_000);
    set.change(tree -> IntStream.range(10, 50).forEach(i -> tree.put(text(prefix + i), 0)));
    assertThat(set.view.item.value().size()).isLessThan(4200);
    assertThat(set.<Long>askCold(tree -> tree.rank(text(prefix + 33)))).isEqualTo(23L);
  }

  @Test
  void replyAboveTheLimitIsRefusedBeforeALeafIsRead() {
    TreeFixture<TreeList> list = TreeFixture.list(1, STANDARD);
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    list.change(tree -> IntStream.range(0, 33).forEach(_ -> tree.addLast(large)));
    assertThatThrownBy(() -> list.askCold(TreeList::all))
        .isInstanceOf(LimitExceeded.class)
        .hasMessageContaining("32 MiB");
    assertThat(list.view.rounds).isEqualTo(1);
    assertThatThrownBy(() -> TreeCopy.copy(list.view, KEY, new MemoryView(2), KEY))
        .hasMessageContaining("4.5 MiB");
    assertThat(list.<List<ByteString>>ask(tree -> tree.sizeLimitedRange(0, 33)))
        .containsExactly(large);
  }

  @Test
  void copyHasEveryPageAndNeedsOneRoundPerLevel() {
    TreeFixture<TreeZSet> source = TreeFixture.zset(1, TINY);
    TreeFixture<TreeZSet> target = TreeFixture.zset(2, TINY);
    source.change(tree -> IntStream.range(0, 100).forEach(i -> tree.put(text(i), -i)));
    target.change(tree -> IntStream.range(0, 300).forEach(i -> tree.put(text(-i), i)));
    source.view.forget();
    assertThat(source.view.<Boolean>run(() -> TreeCopy.copy(source.view, KEY, target.view, KEY)))
        .isTrue();
    assertThat(source.view.rounds).isEqualTo(target.audit() + 1);
    assertThat(target.ask(TreeZSet::all)).isEqualTo(source.ask(TreeZSet::all));
  }

  /** For a longer run, set {@code -Dflotilla.pushes=5000000}. */
  @Test
  void aQueuesTreeStaysCompactAfterManyPushesAndPops() {
    TreeFixture<TreeList> queue = TreeFixture.list(1, new PageSizes(256, 256, 128));
    ByteString job = text("j".repeat(100));
    queue.change(tree -> IntStream.range(0, 300).forEach(_ -> tree.addFirst(job)));
    int height = queue.audit();
    Random random = new Random(1);
    for (long pushed = 0; pushed < Long.getLong("flotilla.pushes", 20_000); ) {
      int burst = 1 + random.nextInt(100);
      queue.change(tree -> IntStream.range(0, burst).forEach(_ -> tree.addFirst(job)));
      queue.change(tree -> IntStream.range(0, burst).forEach(_ -> tree.pollLast()));
      pushed += burst;
    }
    assertThat(queue.audit()).isLessThanOrEqualTo(height + 1);
    assertThat(queue.view.parts.size()).isLessThan(190);
    assertThat(Collections.max(queue.view.parts.keySet())).isLessThan(500);
    assertThat(queue.view.item.value().size()).isLessThan(400);

    queue.change(tree -> IntStream.range(0, 299).forEach(_ -> tree.pollLast()));
    assertThat(queue.view.parts).isEmpty();
  }

  @Test
  void rewritingAPatchOfALargeStringNeedsNoMoreMemory() {
    MemoryView view = new MemoryView(1);
    StringChunks string = StringChunks.replacing(view, KEY);
    string.grow(100);
    string.write(7, text("a"));
    long charged = view.chargedBytes;

    string.write(7, text("b"));

    assertThat(view.chargedBytes).isPositive().isEqualTo(charged);
  }
}
