// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.KeyValue;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.Shown;
import io.kvorum.records.internal.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/**
 * Entries as JSON objects: one a line, or however else they are laid out, in an array too. One
 * thread.
 */
public final class JsonLines {

  private static final String ETCD_ENTRIES = "kvs";
  private static final String ETCD_HEADER = "header";
  private static final String ETCD_LEASE = "lease";

  /** Fields that only an entry of etcd has, whose key and value are Base64. */
  private static final Set<String> ETCD_FIELDS = Set.of("create_revision", "mod_revision");

  /** Characters of a text beside two for each byte of a value; a key fits. */
  private static final int ROOM_BESIDE = 1 << 18;

  /** Where the parser goes on to its own words for the place, or to its settings. */
  private static final Pattern PARSER_TALK =
      Pattern.compile(" \\(start marker at |: enable `| \\(not recognized as one");

  /** What the objects at the top of a file are. */
  enum Shape {
    /** Entries. */
    ENTRIES,
    /** The answers of {@code etcdctl get -w json}. */
    ETCD,
    /** A single one, whose names are the keys. */
    MAP
  }

  /** The text of a key or a value. */
  private record Text(Field field, String text, Place place) {

    byte[] bytes(boolean ofEtcd) {
      boolean isBase64 = ofEtcd && field.form() == ByteForm.TEXT;
      return place.bytes(isBase64 ? new Field(field.isKey(), ByteForm.BASE64) : field, text);
    }
  }

  private final JsonParser parser;
  private final Reading reading;

  private JsonLines(JsonParser parser, Reading reading) {
    this.parser = parser;
    this.reading = reading;
  }

  private static JsonParser parser(
      BufferedReader in, int maxValueBytes, boolean refusesRepeatedNames) {
    return JsonFactory.builder()
        .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES) // the names of a map would stay
        .configure(StreamReadFeature.STRICT_DUPLICATE_DETECTION, refusesRepeatedNames)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxStringLength(2 * maxValueBytes + ROOM_BESIDE)
                .maxNumberLength(maxValueBytes)
                .maxNameLength(ROOM_BESIDE)
                .maxNestingDepth(Json.MAX_DEPTH)
                .build())
        .build()
        .createParser(ObjectReadContext.empty(), in);
  }

  /** Judges a file by its first object. */
  static Shape shape(BufferedReader in, Reading reading) throws IOException {
    Shape shape = Shape.ENTRIES;
    try (JsonParser parser = parser(in, reading.maxValueBytes(), false)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return shape;
      }
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        if (Field.named(name).isPresent()) {
          return Shape.ENTRIES;
        }
        JsonToken token = parser.nextToken();
        boolean ofEtcd =
            (name.equals(ETCD_ENTRIES) && token == JsonToken.START_ARRAY)
                || (name.equals(ETCD_HEADER) && token == JsonToken.START_OBJECT);
        shape = ofEtcd || shape == Shape.ETCD ? Shape.ETCD : Shape.MAP;
        parser.skipChildren();
      }
      // Several objects are records with other names, and no map.
      return shape == Shape.MAP && parser.nextToken() != null ? Shape.ENTRIES : shape;
    } catch (JacksonIOException e) {
      throw e.getCause();
    } catch (JacksonException _) {
      return shape; // reading it finds the same, or an earlier mistake, and names the line
    }
  }

  /**
   * Reads all entries.
   *
   * @throws io.kvorum.cli.entries.InvalidInputException naming the line that is wrong
   */
  public static void read(BufferedReader in, Shape shape, Reading reading) throws IOException {
    parse(
        in,
        reading.file(),
        reading.maxValueBytes(),
        false,
        parser -> new JsonLines(parser, reading).read(shape));
  }

  public interface Visitor {
    void visit(JsonParser parser) throws IOException;
  }

  /** Lends a parser, and names the line of its failure. */
  public static void parse(
      BufferedReader in,
      String file,
      int maxValueBytes,
      boolean refusesRepeatedNames,
      Visitor visitor)
      throws IOException {
    try (JsonParser parser = parser(in, maxValueBytes, refusesRepeatedNames)) {
      try {
        visitor.visit(parser);
      } catch (JacksonIOException e) {
        throw e.getCause();
      } catch (StreamConstraintsException e) {
        throw place(file, parser)
            .refused("the JSON is too long, or nested too deeply; " + Reading.limit(maxValueBytes));
      } catch (JacksonException e) {
        boolean isUndecoded = why(e).contains("code 0)") || InputText.isUndecoded(why(e));
        throw place(file, parser)
            .refused(
                isUndecoded
                    ? "the line " + Place.UNDECODED
                    : "invalid JSON: " + Shown.json(why(e)));
      }
    }
  }

  public static Place place(String file, JsonParser parser) {
    return new Place(file, parser.currentTokenLocation().getLineNr());
  }

  private void read(Shape shape) throws IOException {
    for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
      if (token == JsonToken.START_ARRAY) {
        list(false);
      } else if (shape == Shape.ENTRIES || token != JsonToken.START_OBJECT) {
        entry(false);
      } else if (shape == Shape.ETCD) {
        answerOfEtcd();
      } else {
        map();
      }
    }
  }

  private static String why(JacksonException e) {
    return PARSER_TALK.split(e.getOriginalMessage(), 2)[0];
  }

  private Place place() {
    return place(reading.file(), parser);
  }

  private void list(boolean ofEtcd) throws IOException {
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      entry(ofEtcd);
    }
  }

  private void answerOfEtcd() throws IOException {
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      JsonToken token = parser.nextToken();
      if (name.equals(ETCD_ENTRIES) && token == JsonToken.START_ARRAY) {
        list(true);
      } else if (Field.named(name).isPresent()) {
        throw place()
            .refused("an entry follows the output of etcdctl; import the files one by one");
      } else if (name.equals("more") && token == JsonToken.VALUE_TRUE) {
        reading.notices().add(place(), "etcd says that it has more entries than this file");
      } else if (!name.equals(ETCD_HEADER) && !name.equals("count")) {
        reading.notices().drop(name);
      }
      parser.skipChildren();
    }
  }

  private void map() throws IOException {
    reading.notices().add(place(), "the names of this object are taken as keys");
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      Place place = place();
      byte[] key = place.bytes(new Field(true, ByteForm.TEXT), parser.currentName());
      var _ = parser.nextToken();
      reading.entry(place, key, text(new Field(false, ByteForm.TEXT)).bytes(false), 0);
    }
  }

  private void entry(boolean inAnswerOfEtcd) throws IOException {
    Place start = place();
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw start.refused("an entry must have the form {\"key\":\"k\",\"value\":\"v\"}");
    }
    Text key = null;
    Text value = null;
    Long expireAt = null;
    boolean hasLease = false;
    Set<String> revisions = new HashSet<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      Field field = Field.named(name).orElse(null);
      JsonToken token = parser.nextToken();
      if (field != null && field.isKey()) {
        key = first(key, text(field), "keys");
      } else if (field != null) {
        value = first(value, text(field), "values");
      } else if (Field.isExpiry(name)) {
        long read = token == JsonToken.VALUE_NULL ? 0 : place().expiry(parser.getString());
        expireAt = first(expireAt, read, "expiries");
      } else {
        if (ETCD_FIELDS.contains(name)) {
          revisions.add(name);
        }
        hasLease |=
            name.equals(ETCD_LEASE)
                && token != JsonToken.VALUE_NULL
                && !parser.getString().equals("0");
        reading.notices().drop(name);
        parser.skipChildren();
      }
    }
    boolean ofEtcd = inAnswerOfEtcd || revisions.equals(ETCD_FIELDS);
    if (ofEtcd && hasLease) { // a lock or a registration, and the file does not tell its end
      reading
          .notices()
          .add(
              start,
              "left out, because it ends with a lease of etcd; without the field lease it is"
                  + " imported, and never expires");
      return;
    }
    byte[] bytes = value == null ? null : value.bytes(ofEtcd);
    if (ofEtcd && bytes == null) { // etcd leaves out an empty value
      bytes = new byte[0];
      reading.notices().add(start, "an entry without a value gets an empty one");
    }
    reading.entry(
        start, key == null ? null : key.bytes(ofEtcd), bytes, expireAt == null ? 0 : expireAt);
  }

  private <T> T first(@Nullable T earlier, T read, String what) {
    if (earlier != null) {
      throw place().refused("the entry has two " + what);
    }
    return read;
  }

  private Text text(Field field) throws IOException {
    if (parser.currentToken() != JsonToken.VALUE_STRING) {
      throw place()
          .refused("the " + field.name() + " is not a string; put it between double quotes");
    }
    Place place = place();
    // Before it is copied. Base64, of etcd too, has four characters for three bytes.
    boolean fits =
        field.form() == ByteForm.HEX
            || parser.getStringLength() <= reading.maxValueBytes() / 3 * 4 + ROOM_BESIDE;
    if (!fits) {
      throw place.refused("the " + field.name() + " is too long; " + reading.limit());
    }
    return new Text(field, parser.getString(), place);
  }

  /** Writes entries, one a line. */
  public record Output(Writer out, ByteForm keys, ByteForm values) implements EntryOutput {

    @Override
    public void add(KeyValue entry, @Nullable Instant expiry) throws IOException {
      out.write(JsonEntry.line(entry, keys, values, expiry));
      out.write('\n');
    }

    @Override
    public void finish() throws IOException {
      out.flush();
    }
  }
}
