package dev.flotilla.raft.transport;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.raft.MemberChangeListener;
import io.grpc.stub.ServerCallStreamObserver;

/**
 * Sends the progress of a membership change to the operator. Intermediate updates are skipped while
 * the operator's client does not read; the final update is always sent. When the operator
 * disconnects, the change continues, because it may be too late to revert it.
 */
final class ProgressStream implements MemberChangeListener {
  private final ServerCallStreamObserver<ChangeMembersProgress> out;

  // Guarded by this.
  private boolean closed;

  ProgressStream(ServerCallStreamObserver<ChangeMembersProgress> out) {
    this.out = out;
    // With a handler, a message to a cancelled call is dropped instead of throwing.
    out.setOnCancelHandler(this::onCancel);
  }

  private synchronized void onCancel() {
    closed = true;
  }

  @Override
  public synchronized void progress(ChangeMembersProgress progress) {
    if (closed) {
      return;
    }
    if (MemberChangeListener.isEnd(progress)) {
      closed = true;
      out.onNext(progress);
      out.onCompleted();
    } else if (out.isReady()) {
      out.onNext(progress);
    }
  }
}
