package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.balancer.http.JsonBody;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.Base64Variants;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.json.JsonFactory;

/**
 * Converts protobuf messages to and from the JSON that etcd's clients use.
 *
 * <p>Protobuf's own JsonFormat is unsuitable: it cannot read concatenated messages, accepts unknown
 * enum names when it ignores unknown fields, and builds a tree that can be fifty times as large as
 * the text.
 */
final class JsonMessages {
  /** Protobuf allows 100 nesting levels; each nested transaction uses two. */
  private static final int MAX_DEPTH = 120;

  /** Enough for 10,000 watches or operations. A token of a few bytes can become 100 in memory. */
  private static final int MAX_TOKENS = 100_000;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxTokenCount(MAX_TOKENS)
                  .build())
          .build();

  /** Thrown if the text is not a valid message. Clients cause it, so it has no stack trace. */
  static final class MalformedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MalformedException(String message) {
      super(message, null, false, false);
    }
  }

  private JsonMessages() {}

  // ---- reading ----

  /**
   * Parses up to {@code maxMessages} concatenated messages, or none for blank text.
   *
   * @throws MalformedException if one of these messages is invalid
   */
  static <M extends Message> List<M> read(byte[] text, M prototype, int maxMessages) {
    List<M> messages = new ArrayList<>();
    try (JsonParser in = JSON.createParser(ObjectReadContext.empty(), text)) {
      while (messages.size() < maxMessages && in.nextToken() != null) {
        Message.Builder message = prototype.newBuilderForType();
        if (in.currentToken() != JsonToken.VALUE_NULL) {
          readObject(in, message);
        }
        @SuppressWarnings("unchecked") // the builder has the prototype's type
        M built = (M) message.build();
        messages.add(built);
      }
    } catch (JacksonException e) {
      throw new MalformedException("the JSON is malformed: " + JsonBody.describe(e));
    }
    return messages;
  }

  private static void readObject(JsonParser in, Message.Builder to) {
    if (in.currentToken() != JsonToken.START_OBJECT) {
      throw new MalformedException(
          "an object was expected for " + to.getDescriptorForType().getName());
    }
    while (in.nextToken() != JsonToken.END_OBJECT) {
      FieldDescriptor field = field(to.getDescriptorForType(), in.currentName());
      JsonToken value = in.nextToken();
      if (field == null) {
        in.skipChildren();
      } else if (value == JsonToken.VALUE_NULL) {
        to.clearField(field);
      } else if (field.isRepeated()) {
        readList(in, field, to);
      } else {
        to.setField(field, readValue(in, field, to));
      }
    }
  }

  private static @Nullable FieldDescriptor field(Descriptor type, String name) {
    FieldDescriptor field = type.findFieldByName(name);
    if (field == null) {
      for (FieldDescriptor each : type.getFields()) {
        if (each.getJsonName().equals(name)) {
          return each;
        }
      }
    }
    return field;
  }

  private static void readList(JsonParser in, FieldDescriptor field, Message.Builder to) {
    if (in.currentToken() != JsonToken.START_ARRAY) {
      throw malformed(field, "a list was expected");
    }
    while (in.nextToken() != JsonToken.END_ARRAY) {
      to.addRepeatedField(field, readValue(in, field, to));
    }
  }

  private static Object readValue(JsonParser in, FieldDescriptor field, Message.Builder to) {
    try {
      return switch (field.getJavaType()) {
        case MESSAGE -> {
          Message.Builder message = to.newBuilderForField(field);
          readObject(in, message);
          yield message.build();
        }
        case LONG ->
            field.getType() == FieldDescriptor.Type.UINT64
                ? Long.parseUnsignedLong(number(in))
                : Long.parseLong(number(in));
        case INT ->
            field.getType() == FieldDescriptor.Type.UINT32
                ? Integer.parseUnsignedInt(number(in))
                : Integer.parseInt(number(in));
        case BOOLEAN -> in.getBooleanValue();
        case STRING -> text(in, field);
        case BYTE_STRING ->
            UnsafeByteOperations.unsafeWrap(Base64.getDecoder().decode(string(in, field)));
        case ENUM -> enumValue(in, field);
        case FLOAT, DOUBLE -> throw new IllegalStateException("etcd's API has none");
      };
    } catch (IllegalArgumentException | InputCoercionException e) {
      throw malformed(field, "a wrong value");
    }
  }

  private static String number(JsonParser in) {
    return in.currentToken().isNumeric() || in.currentToken() == JsonToken.VALUE_STRING
        ? in.getString()
        : "";
  }

  private static String string(JsonParser in, FieldDescriptor field) {
    if (in.currentToken() != JsonToken.VALUE_STRING) {
      throw malformed(field, "a string was expected");
    }
    return in.getString();
  }

  /** Rejects unpaired surrogates: they encode as "?" and could match another user's name. */
  private static String text(JsonParser in, FieldDescriptor field) {
    String text = string(in, field);
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw malformed(field, "half a character");
    }
    return text;
  }

  private static EnumValueDescriptor enumValue(JsonParser in, FieldDescriptor field) {
    if (in.currentToken() == JsonToken.VALUE_NUMBER_INT) {
      return field.getEnumType().findValueByNumberCreatingIfUnknown(in.getIntValue());
    }
    EnumValueDescriptor value = field.getEnumType().findValueByName(string(in, field));
    if (value == null) {
      throw malformed(field, "an unknown name");
    }
    return value;
  }

  private static MalformedException malformed(FieldDescriptor field, String what) {
    return new MalformedException(what + " in " + field.getName());
  }

  // ---- writing ----

  /** Encodes compact JSON without a line break. */
  static byte[] write(Message message) {
    ByteArrayOutputStream text = new ByteArrayOutputStream(256 + 2 * message.getSerializedSize());
    try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      write(message, out);
    }
    return text.toByteArray();
  }

  /** Encodes one message of a response stream as {@code {"result":...}} and a line break. */
  static byte[] writeResult(Message message) {
    ByteArrayOutputStream text = new ByteArrayOutputStream(256 + 2 * message.getSerializedSize());
    try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      out.writeStartObject();
      out.writeName("result");
      write(message, out);
      out.writeEndObject();
      out.writeRaw('\n');
    }
    return text.toByteArray();
  }

  private static void write(Message message, JsonGenerator out) {
    out.writeStartObject();
    for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
      FieldDescriptor field = entry.getKey();
      out.writeName(field.getName());
      if (field.isRepeated()) {
        out.writeStartArray();
        for (Object value : (List<?>) entry.getValue()) {
          writeValue(field, value, out);
        }
        out.writeEndArray();
      } else {
        writeValue(field, entry.getValue(), out);
      }
    }
    out.writeEndObject();
  }

  private static void writeValue(FieldDescriptor field, Object value, JsonGenerator out) {
    switch (value) {
      case Message message -> write(message, out);
      case ByteString bytes ->
          out.writeBinary(Base64Variants.MIME_NO_LINEFEEDS, bytes.toByteArray(), 0, bytes.size());
      case EnumValueDescriptor constant when constant.getIndex() < 0 ->
          out.writeNumber(constant.getNumber());
      case EnumValueDescriptor constant -> out.writeString(constant.getName());
      case Boolean flag -> out.writeBoolean(flag);
      case Long number when field.getType() == FieldDescriptor.Type.UINT64 ->
          out.writeString(Long.toUnsignedString(number));
      case Long number -> out.writeString(number.toString());
      case Integer number when field.getType() == FieldDescriptor.Type.UINT32 ->
          out.writeNumber(Integer.toUnsignedLong(number));
      case Integer number -> out.writeNumber(number);
      default -> out.writeString(value.toString());
    }
  }
}
