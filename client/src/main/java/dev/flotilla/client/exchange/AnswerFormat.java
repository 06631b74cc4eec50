package dev.flotilla.client.exchange;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Failure;
import dev.flotilla.proto.exchange.v1.KeyList;
import dev.flotilla.proto.exchange.v1.KeyResult;
import dev.flotilla.proto.exchange.v1.KeyResult.Kind;
import dev.flotilla.proto.exchange.v1.ScanKeys;
import dev.flotilla.proto.exchange.v1.TxnResults;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;
import java.io.InputStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The codec for the responses of {@code POST /v1/exchange}, the Java client's protocol with
 * balancers. The balancer encodes and the client decodes.
 */
public final class AnswerFormat {
  /** A limit far above any real response, against endless output from a wrong server. */
  private static final int MAX_ANSWER_BYTES = 256 << 20;

  private AnswerFormat() {}

  /** Encodes the failure of a call that had no effect. */
  public static Answer.Builder refusal(FailureCode code, String message) {
    return failure(code, /* outcomeUnknown= */ false, message);
  }

  static Answer.Builder failure(FailureCode code, boolean outcomeUnknown, String message) {
    return Answer.newBuilder()
        .setFailure(
            Failure.newBuilder()
                .setCode(code.name())
                .setUnknown(outcomeUnknown)
                .setMessage(message));
  }

  /** Clients expect the new value of an incremented counter as {@code KIND_ADDED}. */
  public static Answer.Builder encodeWrite(KvRequest.Write write, KvAnswer answer) {
    if (!(write.message().hasAdd() && answer instanceof KvAnswer.Written done)) {
      return encodeKv(answer);
    }
    KeyResult.Builder sum =
        result(Kind.KIND_ADDED, done.revision())
            .setExisted(done.existed())
            .setNumber(done.result().getNumber());
    return Answer.newBuilder().setGroup(done.group()).setTerm(done.term()).setKey(sum);
  }

  /**
   * Encodes the response to a scan. Fails the scan if it lists a Redis collection for a client that
   * does not know value types and would mistake the collection for a string.
   */
  public static Answer.Builder encodeScan(ScanKeys scan, KvAnswer answer) {
    if (!scan.getKnowsTypes() && answer instanceof KvAnswer.Keys page) {
      for (KvAnswer.Key key : page.keys()) {
        if (key.isCollection()) {
          return refusal(FailureCode.WRONG_TYPE, unknownType(key.name(), key.type()));
        }
      }
    }
    return encodeKv(answer);
  }

  /** Returns the error message for an older client that lists or watches a collection. */
  public static String unknownType(ByteString key, ValueType type) {
    return "the key '%s' holds a Redis %s, which this client does not know; update the client jar"
        .formatted(Refusals.printable(key), ValueTypes.name(type));
  }

  public static Answer.Builder encodeKv(KvAnswer answer) {
    Answer.Builder out = Answer.newBuilder();
    Answer.Builder written =
        switch (answer) {
          case KvAnswer.Written done ->
              out.setKey(result(Kind.KIND_WRITTEN, done.revision()).setExisted(done.existed()));
          case KvAnswer.WrittenWithValue done ->
              out.setKey(result(Kind.KIND_RETURNED, done.revision()).setValue(done.value()));
          case KvAnswer.OutOfBounds rejected ->
              out.setKey(
                  result(Kind.KIND_OUT_OF_BOUNDS, rejected.revision()).setNumber(rejected.value()));
          case KvAnswer.ConditionFailed rejected ->
              out.setKey(result(Kind.KIND_CONDITION_FAILED, rejected.revision()));
          case KvAnswer.Found found ->
              out.setKey(
                  result(Kind.KIND_FOUND, found.revision())
                      .setValue(found.value())
                      .setChangeRevision(found.changeRevision())
                      .setExpiresAtMillis(found.expiresAtMillis())
                      .setClockMillis(found.clockMillis()));
          case KvAnswer.Absent absent -> out.setKey(result(Kind.KIND_ABSENT, 0));
          case KvAnswer.Keys page -> out.setKeys(list(page));
          case KvAnswer.Committed done ->
              out.setCommitted(TxnResults.newBuilder().addAllResults(done.results()));
          case KvAnswer.OpFailed failed -> encodeKv(failed.cause()).setFailedOp(failed.op());
          // The next four never reach a client.
          case KvAnswer.KeySizes unused ->
              throw new IllegalArgumentException("no call asks for sums");
          case KvAnswer.ExpiredFieldKeys unused ->
              throw new IllegalArgumentException("no call asks for due keys");
          case KvAnswer.KeyCounts unused ->
              throw new IllegalArgumentException("no call asks for counters");
          case KvAnswer.KeyReserved unused ->
              throw new IllegalArgumentException("no call carries a claim");
          case KvAnswer.Failed failed ->
              failure(
                  compatibleCode(failed.code()), failed.outcome().isUnknown(), failed.message());
        };
    return written.setGroup(answer.group()).setTerm(answer.term());
  }

  /** Clients treat a locked key like a moving slot: they retry. */
  private static FailureCode compatibleCode(FailureCode code) {
    return code == FailureCode.KEY_LOCKED ? FailureCode.SLOT_MOVING : code;
  }

  private static KeyResult.Builder result(Kind kind, long revision) {
    return KeyResult.newBuilder().setKind(kind).setRevision(revision);
  }

  private static KeyList.Builder list(KvAnswer.Keys page) {
    KeyList.Builder list = KeyList.newBuilder().setMessagesPerDelete(page.messagesPerDelete());
    for (KvAnswer.Key key : page.keys()) {
      KeyInfo.Builder info =
          KeyInfo.newBuilder()
              .setKey(key.name())
              .setRevision(key.revision())
              .setSizeBytes(key.sizeBytes())
              .setCollectionBytes(key.collectionBytes())
              .setExpiresAtMillis(key.expiresAtMillis())
              .setTypeValue(ValueTypes.number(key.type()));
      ByteString value = key.value();
      list.addKeys(value == null ? info : info.setValue(value));
    }
    ByteString next = page.next();
    return next == null ? list : list.setNext(next);
  }

  public static Answer.Builder encodeKeyspace(MvccAnswer answer) {
    Answer.Builder out = Answer.newBuilder().setGroup(answer.group()).setTerm(answer.term());
    return switch (answer) {
      case MvccAnswer.Executed done -> out.setIndex(done.index()).setExecuted(done.result());
      case MvccAnswer.Read read -> out.setIndex(read.index()).setRead(read.result());
      case KvAnswer.Failed failed -> encodeKv(failed);
    };
  }

  static KvAnswer decodeKv(Answer answer, boolean isWrite) {
    int group = answer.getGroup();
    long term = answer.getTerm();
    if (answer.hasFailedOp()) {
      KvAnswer cause = decodeKv(answer.toBuilder().clearFailedOp().build(), isWrite);
      return new KvAnswer.OpFailed(group, term, answer.getFailedOp(), cause);
    }
    if (answer.hasCommitted()) {
      return new KvAnswer.Committed(group, term, answer.getCommitted().getResultsList());
    }
    if (answer.hasKeys()) {
      KeyList list = answer.getKeys();
      // The slot table version (1) and "frozen" (keys of migrating slots are missing) are
      // placeholders. They matter only for merging the groups' pages, which the balancer has
      // already done.
      return new KvAnswer.Keys(
          group,
          term,
          list.getKeysList().stream().map(AnswerFormat::key).toList(),
          list.hasNext() ? list.getNext() : null,
          1,
          /* frozen= */ false,
          list.getMessagesPerDelete());
    }
    KeyResult key = answer.getKey();
    long revision = key.getRevision();
    return switch (key.getKind()) {
      case KIND_WRITTEN, KIND_ADDED ->
          new KvAnswer.Written(group, term, revision, key.getExisted(), key.getNumber());
      case KIND_RETURNED -> new KvAnswer.WrittenWithValue(group, term, revision, key.getValue());
      case KIND_OUT_OF_BOUNDS -> new KvAnswer.OutOfBounds(group, term, revision, key.getNumber());
      case KIND_CONDITION_FAILED -> new KvAnswer.ConditionFailed(group, term, revision);
      case KIND_FOUND ->
          new KvAnswer.Found(
              group,
              term,
              revision,
              key.getValue(),
              key.getValue().size(),
              key.getExpiresAtMillis(),
              key.getClockMillis(),
              key.getChangeRevision());
      case KIND_ABSENT -> new KvAnswer.Absent(group, term);
      case KIND_UNSPECIFIED, UNRECOGNIZED -> decodeFailure(answer, isWrite);
    };
  }

  private static KvAnswer.Key key(KeyInfo key) {
    return new KvAnswer.Key(
        key.getKey(),
        key.getRevision(),
        key.getSizeBytes(),
        key.getExpiresAtMillis(),
        key.hasValue() ? key.getValue() : null,
        key.getType(),
        key.getCollectionBytes());
  }

  static MvccAnswer decodeKeyspace(Answer answer, boolean isWrite) {
    int group = answer.getGroup();
    long term = answer.getTerm();
    return switch (answer.getResultCase()) {
      case EXECUTED ->
          new MvccAnswer.Executed(group, term, answer.getIndex(), answer.getExecuted());
      case READ -> new MvccAnswer.Read(group, term, answer.getIndex(), answer.getRead());
      default -> decodeFailure(answer, isWrite);
    };
  }

  /**
   * Decodes a failure. A response of any other kind does not match its call, and becomes an
   * internal error, whose outcome is unknown if the call was a write.
   */
  static KvAnswer.Failed decodeFailure(Answer answer, boolean isWrite) {
    Failure failure = answer.getFailure();
    return KvAnswer.Failed.unanswered(
        answer.getGroup(),
        answer.getTerm(),
        code(failure),
        answer.hasFailure() ? failure.getUnknown() : isWrite,
        answer.hasFailure() ? failure.getMessage() : "the balancer's answer could not be read");
  }

  public static FailureCode code(Failure failure) {
    return Stream.of(FailureCode.values())
        .filter(code -> code.name().equals(failure.getCode()))
        .findAny()
        .orElse(FailureCode.INTERNAL);
  }

  /**
   * Reads the next length-delimited response, or returns null at the end of the stream. Unlike
   * {@code parseDelimitedFrom}, this method never accepts a truncated message.
   */
  static @Nullable Answer read(InputStream in) throws IOException {
    int first = in.read();
    if (first < 0) {
      return null;
    }
    int size = CodedInputStream.readRawVarint32(first, in);
    if (size < 0 || size > MAX_ANSWER_BYTES) {
      throw new IOException("an answer is too large");
    }
    byte[] bytes = in.readNBytes(size);
    if (bytes.length < size) {
      throw new IOException("an answer was cut off");
    }
    return Answer.parseFrom(bytes);
  }
}
