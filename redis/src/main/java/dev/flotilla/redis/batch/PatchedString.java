package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.StringPages;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One command's access to the pages of a string, whose writes become {@link StringPatches}. */
final class PatchedString implements StringPages {
  private final BatchWorkspace workspace;
  private final JobAccess access;
  private final BatchKey key;
  private final @Nullable Item item;
  private final Runnable beforeWrite;
  private boolean hasMissingPages;

  /** Opens a key whose current item has been read. {@code beforeWrite} checks the permission. */
  PatchedString(
      BatchWorkspace workspace,
      JobAccess access,
      BatchKey key,
      @Nullable Item item,
      Runnable beforeWrite) {
    this.workspace = workspace;
    this.access = access;
    this.key = key;
    this.item = item;
    this.beforeWrite = beforeWrite;
  }

  @Override
  public boolean exists() {
    return item != null;
  }

  @Override
  public int size() {
    return item == null
        ? 0
        : key.isPatched() ? item.value().size() : StringPatches.storedBytes(key);
  }

  @Override
  public ByteString page(int number) {
    ByteString page = StringPatches.loadedPage(key, number);
    if (page == null) {
      hasMissingPages = true;
      key.readsStringPages = true;
      workspace.reads.request(key, number);
      workspace.recordMiss();
      return ByteString.EMPTY;
    }
    return page;
  }

  @Override
  public void countRead(int bytes) {
    access.countBytes(bytes);
  }

  @Override
  public boolean hasMissingPages() {
    return hasMissingPages;
  }

  @Override
  public void save(int newSize, Map<Integer, ByteString> changed) {
    beforeWrite.run();
    long expiresAtMillis = item == null ? 0 : item.expiresAtMillis();
    if (newSize <= ReadSet.SHORT_STRING_BYTES) {
      ByteString value =
          StringPatches.padded(changed.containsKey(0) ? changed.get(0) : page(0), newSize);
      access.countBytes(newSize);
      workspace.writes.change(
          key, new Item(KeyType.STRING, value, expiresAtMillis), /* valueChanged= */ true);
      return;
    }
    ByteString standIn =
        item != null && key.isPatched() && item.value().size() == newSize
            ? item.value()
            : StoredString.zeros(newSize);
    workspace.writes.patch(key, new Item(KeyType.STRING, standIn, expiresAtMillis));
    changed.forEach((number, page) -> {
      ByteString before =
          Objects.requireNonNullElse(StringPatches.storedPage(key, number), ByteString.EMPTY);
      access.countBytes(page.size());
      workspace.writes.edit(key, number, before, page);
    });
  }
}
