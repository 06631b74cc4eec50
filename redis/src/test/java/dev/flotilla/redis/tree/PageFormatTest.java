package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.TreeFixture.TINY;
import static dev.flotilla.redis.tree.TreeFixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.StaleRead;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The bytes in this test are stored data of format 1. Every later release must read them. */
class PageFormatTest {
  private static ByteString hex(String spaced) {
    return ByteString.copyFrom(HexFormat.of().parseHex(spaced.replaceAll("\\s", "")));
  }

  private static void store(TreeFixture<?> fixture, KeyType type, String root, String... parts) {
    fixture.view.item = new Item(type, hex(root), 0);
    for (int i = 0; i < parts.length; i++) {
      fixture.view.parts.put(i + 1L, hex(parts[i]));
    }
  }

  @Test
  void smallCollectionsAreOneRecord() {
    TreeFixture<TreeList> list = TreeFixture.list(1, TINY);
    list.change(tree -> List.of("a", "").forEach(element -> tree.addLast(text(element))));
    assertThat(list.view.item.value()).isEqualTo(hex("01 00 00 010000 00 05 000161 0000"));

    TreeFixture<TreeHash> hash = TreeFixture.hash(1, TINY);
    hash.change(tree -> List.of("b", "a").forEach(name -> tree.put(text(name), text(1))));
    assertThat(hash.view.item.value()).isEqualTo(hex("01 00 00 010000 00 08 01620131 01610131"));

    TreeFixture<TreeMembers> set = TreeFixture.set(1, TINY);
    set.change(tree -> tree.add(text("a")));
    assertThat(set.view.item.value()).isEqualTo(hex("01 00 00 010000 00 03 016100"));

    TreeFixture<TreeZSet> zset = TreeFixture.zset(1, TINY);
    zset.change(tree -> tree.put(text("a"), -0.0));
    zset.change(tree -> tree.put(text("b"), -2));
    assertThat(zset.view.item.value())
        .isEqualTo(
            hex(
                """
                01 00 00 010000
                00 16 0161 088000000000000000 0162 08c000000000000000
                00 17 093fffffffffffffff62 00 09800000000000000061 0101
                """));
    assertThat(zset.ask(TreeZSet::all))
        .containsExactly(new Scored(text("b"), -2), new Scored(text("a"), -0.0));

    TreeFixture<TreeStream> stream = TreeFixture.stream(1, TINY);
    stream.change(tree -> tree.header(text("h".repeat(40))));
    stream.change(tree -> tree.append(new Id(1, 2), text("p")));
    assertThat(stream.view.item.value())
        .isEqualTo(
            hex(
                "01 28"
                    + "68".repeat(40)
                    + "00 010000 00 13 10 0000000000000001 0000000000000002 0170"));
  }

  @Test
  void recordedHashWithPartsFindsItsFields() {
    TreeFixture<TreeHash> hash = TreeFixture.hash(1, TINY);
    store(
        hash,
        KeyType.HASH,
        """
        01 00 08beeb8da1658eec67 030200 01 3d
        00               19 000000000001 0000000004 000000000034 910a2dec89025cc1
        0718ffabfc4e52ec 19 000000000002 0000000004 000000000034 f893a2eefb32555e
        """,
        """
        01 910a2dec89025cc1 00
        0130 0a76767676767676767676 0131 0a76767676767676767676
        0136 0a76767676767676767676 0137 0a76767676767676767676
        """,
        """
        01 f893a2eefb32555e 00
        0132 0a76767676767676767676 0133 0a76767676767676767676
        0134 0a76767676767676767676 0135 0a76767676767676767676
        """);
    for (int i = 0; i < 8; i++) {
      ByteString name = text(i);
      assertThat(hash.<ByteString>ask(tree -> tree.get(name))).isEqualTo(text("v".repeat(10)));
    }
    Slice<HashField> first = hash.ask(tree -> tree.scan(0, 1));
    assertThat(first.cursor()).isEqualTo(0x18ffabfc4e52ecL);
    assertThat(first.items())
        .map(HashField::name)
        .containsExactly(text(0), text(1), text(6), text(7));
  }

  @Test
  void laterFormatIsRefused() {
    TreeFixture<TreeList> list = TreeFixture.list(1, TINY);
    store(list, KeyType.LIST, "02 00 00 010000 00 03 000161");
    assertThatThrownBy(() -> list.ask(TreeList::all))
        .isInstanceOf(CommandError.class)
        .hasMessageContaining("later release");
  }

  @Test
  void pageThatNamesItselfIsRefused() {
    String child = "00 19 000000000001 0000000001 000000000003 0000000000000007";
    TreeFixture<TreeList> list = TreeFixture.list(1, TINY);
    store(list, KeyType.LIST, "01 00 00 020100 02 1b" + child, "01 0000000000000007 01" + child);
    assertThatThrownBy(() -> list.ask(TreeList::pollFirst)).isInstanceOf(CommandError.class);
  }

  @Test
  void pagesThatShareTheirChildrenAreNotWalkedForEver() {
    TreeFixture<TreeList> list = TreeFixture.list(1, TINY);
    Page page = new Page(0);
    page.insert(0, PageBytes.EMPTY, text("a"));
    RootRecord root = new RootRecord(KeyType.LIST);
    for (int height = 1; height <= 36; height++) {
      page.number = root.partNumbers.allocate();
      list.view.parts.put(page.number, page.toPart());
      Page parent = new Page(height);
      parent.insertChild(0, PageBytes.EMPTY, page);
      parent.insertChild(1, PageBytes.EMPTY, page);
      page = parent;
    }
    root.rootPages[0] = page;
    list.view.item = new Item(KeyType.LIST, root.encode(), 0);
    assertThatThrownBy(() ->
            list.change(tree -> tree.find(ByteString.EMPTY, 0, tree.size(), false, _ -> true)))
        .isInstanceOf(LimitExceeded.class)
        .hasMessageContaining("256 MiB");
  }

  /** An import may store any bytes. */
  @Test
  void damagedBytesGiveAnErrorOrAnAnswerButNoCrash() {
    TreeFixture<TreeZSet> original = TreeFixture.zset(1, TINY);
    original.change(tree -> IntStream.range(0, 12).forEach(i -> tree.put(text(i), i)));
    Random random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 3000; i++) {
      TreeFixture<TreeZSet> set = TreeFixture.zset(i, TINY);
      set.view.item = original.view.item;
      set.view.parts.putAll(original.view.parts);
      if (random.nextInt(3) == 0) {
        set.view.item = new Item(KeyType.ZSET, damage(set.view.item.value(), random), 0);
      } else {
        set.view.parts.compute(
            1L + random.nextInt(set.view.parts.size()), (_, part) -> damage(part, random));
      }
      try {
        TreeZSet tree = new TreeZSet(PageStore.open(set.view, MemoryView.KEY, KeyType.ZSET, TINY));
        tree.scan(0, 100);
        IntStream.range(8, 16).forEach(member -> tree.put(text(member), -member));
        tree.poll(1, 14);
        tree.store.root.encode();
      } catch (CommandError | LimitExceeded | StaleRead expected) {
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(1000);
  }

  private static ByteString damage(ByteString bytes, Random random) {
    if (random.nextInt(8) == 0) {
      return bytes.substring(0, random.nextInt(bytes.size()));
    }
    byte[] changed = bytes.toByteArray();
    changed[random.nextInt(changed.length)] = (byte) random.nextInt(random.nextBoolean() ? 8 : 256);
    return ByteString.copyFrom(changed);
  }

  @Test
  void splicesRebuildAnyBytes() {
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      byte[][] versions = {new byte[random.nextInt(80)], new byte[random.nextInt(80)]};
      for (byte[] version : versions) {
        IntStream.range(0, version.length)
            .forEach(at -> version[at] = (byte) random.nextInt(-1, 3));
      }
      ByteString before = ByteString.copyFrom(versions[0]);
      ByteString after = ByteString.copyFrom(versions[1]);
      assertThat(MemoryView.splice(before, PageDiff.splices(before, after))).isEqualTo(after);
    }
  }
}
