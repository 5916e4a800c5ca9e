// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.Shown;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Walks over one XML file of a workbook's archive, in bounded memory. Names are compared without
 * their namespaces. The file's length and checksum are checked at its end. Damage is an {@link
 * InvalidInputException}. One thread.
 */
final class XmlPart implements Closeable {

  /** Of the text of one cell, and of all cells of a row. */
  static final int MAX_CHARS = 1 << 21;

  /** The parser holds a tag or a comment as a whole, and hands text over in pieces. */
  private static final int MAX_BYTES_A_STEP = 1 << 20;

  private static final int MAX_DEPTH = 100;

  private final String file;
  private final ZipEntry entry;
  private final Checked bytes;
  private final XMLStreamReader xml;
  private int depth;

  /**
   * @param file the name of the workbook, for messages
   */
  XmlPart(String file, ZipFile zip, ZipEntry entry) throws IOException {
    this.file = file;
    this.entry = entry;
    this.bytes = new Checked(zip.getInputStream(entry));
    try {
      // Given bytes, the parser would print those that it cannot decode to System.err.
      this.xml = parsers().createXMLStreamReader(InputText.open(bytes, null));
    } catch (XMLStreamException e) {
      throw notXml(e);
    }
  }

  private static XMLInputFactory parsers() {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // Each &quot; counts towards these limits, which are 100,000 by default.
    factory.setProperty("jdk.xml.totalEntitySizeLimit", "0");
    factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
    factory.setProperty("jdk.xml.maxElementDepth", "0"); // MAX_DEPTH has the clearer message
    return factory;
  }

  /** Moves to the next element, at any depth; false at the end of the file. */
  boolean next() throws IOException {
    while (xml.getEventType() != XMLStreamConstants.END_DOCUMENT) {
      if (step() == XMLStreamConstants.START_ELEMENT) {
        return true;
      }
    }
    return false;
  }

  /** Moves to the next child of the element that has this {@link #depth}; false at its end. */
  boolean nextChild(int parent) throws IOException {
    while (depth >= parent) {
      if (step() == XMLStreamConstants.START_ELEMENT && depth == parent + 1) {
        return true;
      }
    }
    return false;
  }

  /** That of the current element; 1 for the root. */
  int depth() {
    return depth;
  }

  boolean is(String name) {
    return xml.getLocalName().equals(name);
  }

  /** Empty if the current element has none of this name. */
  String attribute(String name) {
    return Objects.requireNonNullElse(xml.getAttributeValue(null, name), "");
  }

  /** A count or an index. */
  int number(String text) {
    try {
      int number = Integer.parseInt(text.strip());
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException e) {
      throw damaged("has an index that is not a number");
    }
    throw damaged("has a negative index");
  }

  /** Reads the current element to its end. */
  String text() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int own = depth; depth >= own; ) {
      int event = step();
      if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
        append(text, xml.getText());
      }
    }
    return XlsxText.unescaped(text.toString());
  }

  /** Reads a string to its end: plain or in runs of several fonts, without phonetic hints. */
  String string() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int own = depth; nextChild(own); ) {
      if (is("t")) {
        append(text, text());
      } else if (is("r")) {
        append(text, string());
      }
    }
    return text.toString();
  }

  private void append(StringBuilder text, String more) {
    if (text.append(more).length() > MAX_CHARS) {
      throw damaged("has a text of more than " + MAX_CHARS + " characters");
    }
  }

  private int step() throws IOException {
    bytes.ofStep = 0;
    int event;
    try {
      event = xml.next();
    } catch (XMLStreamException e) {
      throw notXml(e);
    }
    if (event == XMLStreamConstants.DTD) {
      throw damaged("has a document type declaration, which is not allowed");
    } else if (event == XMLStreamConstants.END_ELEMENT) {
      depth--;
    } else if (event == XMLStreamConstants.START_ELEMENT && ++depth > MAX_DEPTH) {
      throw damaged("is nested too deeply");
    }
    return event;
  }

  private InvalidInputException notXml(XMLStreamException e) throws IOException {
    if (e.getNestedException() instanceof IOException failure) {
      throw failure;
    }
    return damaged("is not an XML document");
  }

  InvalidInputException damaged(String why) {
    return new InvalidInputException(
        file + " is a damaged workbook: " + Shown.text(entry.getName()) + " " + why);
  }

  @Override
  public void close() throws IOException {
    bytes.in.close();
  }

  /* ZipFile compares neither the length nor the checksum. */
  private final class Checked extends InputStream {

    private final InputStream in;
    private final CRC32 checksum = new CRC32();
    private long count;
    private long ofStep;

    Checked(InputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int read;
      try {
        read = in.read(into, offset, length);
      } catch (ZipException | EOFException e) {
        throw damaged("cannot be unpacked");
      }
      if (read > 0) {
        checksum.update(into, offset, read);
        count += read;
        ofStep += read;
      }
      if (count > entry.getSize() || (read < 0 && checksum.getValue() != entry.getCrc())) {
        throw damaged("does not match its length or checksum");
      }
      if (ofStep > MAX_BYTES_A_STEP) {
        throw damaged("has a tag of more than " + MAX_BYTES_A_STEP + " bytes");
      }
      return read;
    }
  }
}
