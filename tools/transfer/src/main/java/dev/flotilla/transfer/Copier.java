package dev.flotilla.transfer;

import com.google.protobuf.ByteString;

/** Runs an import or export by copying all keys and function libraries from source to target. */
public final class Copier {
  private static final int ELEMENTS_PER_UPDATE = 1_024;

  private final KeySource source;
  private final CopyProgress progress;
  private long keys;
  private long elements;

  private Copier(KeySource source, CopyProgress progress) {
    this.source = source;
    this.progress = progress;
  }

  /**
   * Copies all items and finishes the target, which a {@link TransferException} leaves incomplete.
   */
  public static void copy(KeySource source, KeyTarget target, CopyProgress progress)
      throws InterruptedException {
    Copier copier = new Copier(source, progress);
    try {
      for (SourceItem item = source.next(); item != null; item = source.next()) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        switch (item) {
          case SourceKey key -> copier.write(key, target);
          case SourceItem.Library(ByteString code) -> target.writeLibrary(code);
        }
      }
    } catch (DamagedInputException e) {
      target.flush();
      throw e.toTransferException();
    }
    long highestRevision = source.highestRevision();
    if (highestRevision > 0) {
      target.raiseRevisions(highestRevision);
    }
    target.finish();
  }

  private void write(SourceKey key, KeyTarget target) {

    try {
      target.write(key.withObserver(_ -> countElement()));
      progress.update(++keys, source.fractionRead());
    } catch (AbandonedValueException e) {
      // The source has either reported the key as omitted, or will return it again.
    }
  }

  /** Counts an element and updates the progress, because one collection can take minutes. */
  private void countElement() {
    if (++elements % ELEMENTS_PER_UPDATE == 0) {
      progress.update(keys, source.fractionRead());
    }
  }
}
