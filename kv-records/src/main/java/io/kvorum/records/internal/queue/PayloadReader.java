// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Rewrite;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decodes payloads for handlers. A job is deleted once it has run, so a handler must see all of it:
 * a charge must not run without its new field for the currency. Thread-safe.
 */
public final class PayloadReader<J> {

  /** This worker cannot take the job, through no fault of the job. */
  public static final class DeferredException extends Exception {
    private static final long serialVersionUID = 1;

    DeferredException(RuntimeException reason) {
      super(ErrorText.of(reason), null, false, false);
    }
  }

  private final QueueStore queue;
  private final RowCodec<J> codec;

  /** Has the defaults of newer versions. Defaults never change, so it can only lack some. */
  private volatile Schema lastSeen;

  public PayloadReader(QueueStore queue, RowCodec<J> codec, Schema schema) {
    this.queue = queue;
    this.codec = codec;
    lastSeen = schema;
  }

  /**
   * The payload of a job.
   *
   * @throws DeferredException if it has a field, an enum constant or a case of another version
   * @throws CodecException if it is damaged, or the record's constructor refuses it
   */
  public J read(QueueStore.Claimed job) throws DeferredException {
    try {
      Map<String, Object> tree = Json.parse(job.payload());
      if (!Rewrite.unknownFields(codec.binding(), lastSeen.row, tree).isEmpty()) {
        Collection<String> unknown = Rewrite.unknownFields(codec.binding(), currentShape(), tree);
        if (!unknown.isEmpty()) {
          throw deferral(
              "the job sets field "
                  + String.join(", ", unknown)
                  + ", which this version of the application does not know; the job waits"
                  + " for a version that knows the field or declares it as removed");
        }
      }
      try {
        return codec.decode(tree);
      } catch (RuntimeException e) {
        checkConstants(codec.binding(), row -> row, tree);
        throw e;
      }
    } catch (RuntimeException e) {
      throw new CodecException("value", queue.payloadKey(job.ticket()), e);
    }
  }

  /** Defers the job if this version lacks one of its constants, and another version has it. */
  private void checkConstants(Binding declared, Function<Shape, Shape> path, @Nullable Object node)
      throws DeferredException {
    Binding binding = declared.unwrapped();
    Function<Shape, Shape> element = path.andThen(shape -> requireNonNull(shape.element));
    if (binding instanceof Binding.OfScalar scalar && node instanceof String text) {
      checkConstant(scalar.scalar().type(), path, text);
    } else if (binding instanceof Binding.OfCollection list && node instanceof List<?> array) {
      for (Object each : array) {
        checkConstants(list.element(), element, each);
      }
    } else if (binding instanceof Binding.OfMap map && node instanceof Map<?, ?> object) {
      for (Map.Entry<?, ?> each : object.entrySet()) {
        checkConstant(map.keys().type(), path, Json.string(each.getKey()));
        checkConstants(map.element(), element, each.getValue());
      }
    } else if (binding instanceof Binding.OfSealed sealed && node instanceof Map<?, ?> object) {
      String name = Shape.caseOf(object);
      Binding known = sealed.cases().get(name);
      if (known == null) {
        deferIfStored(sealed.type(), path, name, "case");
      } else {
        checkConstants(known, path.andThen(shape -> shape.field(name)), object.get(name));
      }
    } else if (binding instanceof Binding.OfRecord record && node instanceof Map<?, ?> object) {
      for (Binding.Field field : record.fields()) {
        String name = field.storedName();
        checkConstants(field.binding(), path.andThen(shape -> shape.field(name)), object.get(name));
      }
    }
  }

  private void checkConstant(Class<?> type, Function<Shape, Shape> path, String name)
      throws DeferredException {
    if (type.isEnum()
        && Stream.of(type.getEnumConstants())
            .noneMatch(each -> ((Enum<?>) each).name().equals(name))) {
      deferIfStored(type, path, name, "constant");
    }
  }

  private void deferIfStored(Class<?> type, Function<Shape, Shape> path, String name, String member)
      throws DeferredException {
    if (path.apply(currentShape()).constants.contains(name)) {
      throw deferral(
          "the job uses "
              + type.getSimpleName()
              + "."
              + name
              + ", which this version of the application does not know; the job waits for a"
              + " version that knows this "
              + member);
    }
  }

  private Shape currentShape() throws DeferredException {
    try {
      Schema current = lastSeen.reread(queue.kv.get(Schema.key(queue.name)));
      lastSeen = current;
      return current.row;
    } catch (RuntimeException unavailable) {
      throw new DeferredException(unavailable);
    }
  }

  private DeferredException deferral(String reason) {
    return new DeferredException(new SchemaException(queue.name, reason));
  }
}
