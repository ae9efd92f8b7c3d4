package io.moorage.api.s3.http;

import com.google.common.io.CharStreams;
import io.moorage.api.http.HttpDates;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PushbackReader;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Reads the XML document of a request as a stream. Refuses document types, entities other than the five of XML,
 * elements nested deeper than 12, and documents of more than 8 MiB. Everything that does not fit the schema is
 * MalformedXML. Not thread-safe.
 */
public final class XmlReader {
    /** A CompleteMultipartUpload with 10,000 checksums takes about 2 MiB. */
    private static final int MAX_BYTES = 8 << 20;

    private static final int MAX_DEPTH = 12;
    private static final int BYTE_ORDER_MARK = 0xFEFF;
    private static final XMLInputFactory FACTORY = factory();

    private final XMLStreamReader in;
    private int depth;

    private XmlReader(XMLStreamReader in) {
        this.in = in;
    }

    private static XMLInputFactory factory() {
        // The JDK's parser, even if the class path has another one.
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        factory.setProperty(XMLInputFactory.IS_REPLACING_ENTITY_REFERENCES, true);
        factory.setProperty(XMLInputFactory.IS_COALESCING, true);
        return factory;
    }

    /**
     * Reads a whole document.
     *
     * @param body is read to its end, because its digests are verified there
     * @param root required name of the root element
     * @param content reads the children of the root element
     * @throws S3Exception MalformedXML, MissingRequestBodyError, MaxMessageLengthExceeded
     */
    public static <T> T read(InputStream body, String root, Function<XmlReader, T> content) throws IOException {
        BoundedInputStream bounded = new BoundedInputStream(body);
        try {
            T read = parse(characters(bounded), root, content);
            bounded.transferTo(OutputStream.nullOutputStream());
            return read;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (CharacterCodingException e) {
            throw malformed("it is not UTF-8");
        }
    }

    /** As {@link #read}, for a document whose keys may have any character. Pass them to {@link XmlCharacters#unmask}. */
    public static <T> T readMasked(InputStream body, String root, Function<XmlReader, T> content) throws IOException {
        try {
            String document = CharStreams.toString(characters(new BoundedInputStream(body)));
            return parse(new StringReader(XmlCharacters.mask(document)), root, content);
        } catch (CharacterCodingException e) {
            throw malformed("it is not UTF-8");
        }
    }

    private static <T> T parse(Reader characters, String root, Function<XmlReader, T> content) {
        try {
            XMLStreamReader stream;
            synchronized (FACTORY) {
                stream = FACTORY.createXMLStreamReader(characters);
            }
            XmlReader reader = new XmlReader(stream);
            while (reader.next() != XMLStreamConstants.START_ELEMENT) {
                // Comments and processing instructions may precede the root element.
            }
            if (!stream.getLocalName().equals(root)) {
                throw malformed("its root element must be " + root);
            }
            T read = content.apply(reader);
            while (stream.hasNext()) {
                reader.next();
            }
            return read;
        } catch (XMLStreamException e) {
            throw translate(e);
        }
    }

    /** Tells a broken connection (UncheckedIOException) from a bad document (MalformedXML). */
    private static RuntimeException translate(XMLStreamException e) {
        return e.getNestedException() instanceof IOException broken && !(broken instanceof CharacterCodingException)
                ? new UncheckedIOException(broken)
                : new S3Exception(S3ErrorCode.MALFORMED_XML);
    }

    /** Decodes UTF-8 here, because the JDK's parser prints malformed input to standard error. */
    private static Reader characters(InputStream bytes) throws IOException {
        PushbackReader characters = new PushbackReader(new InputStreamReader(
                bytes,
                StandardCharsets.UTF_8
                        .newDecoder()
                        .onMalformedInput(CodingErrorAction.REPORT)
                        .onUnmappableCharacter(CodingErrorAction.REPORT)));
        int first = characters.read();
        if (first < 0) {
            throw new S3Exception(S3ErrorCode.MISSING_REQUEST_BODY);
        }
        if (first != BYTE_ORDER_MARK) {
            characters.unread(first);
        }
        return characters;
    }

    /** @param why completes "The XML you provided was not well-formed …: " */
    public static S3Exception malformed(String why) {
        return new S3Exception(S3ErrorCode.MALFORMED_XML, S3ErrorCode.MALFORMED_XML.message() + ": " + why + ".");
    }

    public static S3Exception unexpected(String element) {
        return malformed("element " + element + " is not expected here");
    }

    /**
     * Calls {@code child} with the name of each child of the open element. The callback may read the child with {@link
     * #children}, {@link #text} or {@link #fields}; whatever it leaves is skipped.
     */
    public void children(Consumer<String> child) {
        int parent = depth;
        while (true) {
            int event = next();
            if (event == XMLStreamConstants.END_ELEMENT) {
                return;
            }
            if (event == XMLStreamConstants.START_ELEMENT) {
                child.accept(in.getLocalName());
                while (depth > parent) {
                    next();
                }
            } else if (event == XMLStreamConstants.CHARACTERS && !in.isWhiteSpace()) {
                throw malformed("there is text between elements");
            }
        }
    }

    /** The text of the open element, not trimmed. Child elements are refused. */
    public String text() {
        StringBuilder text = new StringBuilder();
        while (true) {
            switch (next()) {
                case XMLStreamConstants.END_ELEMENT -> {
                    return text.toString();
                }
                case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA, XMLStreamConstants.SPACE ->
                    text.append(in.getText());
                case XMLStreamConstants.START_ELEMENT -> throw unexpected(in.getLocalName());
                default -> {
                    // Comments and processing instructions.
                }
            }
        }
    }

    /** Reads the open element with everything in it. */
    public XmlTree tree() {
        String name = in.getLocalName();
        StringBuilder text = new StringBuilder();
        List<XmlTree> children = new ArrayList<>();
        for (int event = next(); event != XMLStreamConstants.END_ELEMENT; event = next()) {
            switch (event) {
                case XMLStreamConstants.START_ELEMENT -> children.add(tree());
                case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA, XMLStreamConstants.SPACE ->
                    text.append(in.getText());
                default -> {
                    // Comments and processing instructions.
                }
            }
        }
        if (!children.isEmpty() && !text.toString().isBlank()) {
            throw malformed("there is text between elements");
        }
        return new XmlTree(name, children.isEmpty() ? text.toString() : "", children);
    }

    /** Reads an open element whose children hold nothing but text. @param names all children that it may have */
    public Fields fields(String... names) {
        List<String> allowed = List.of(names);
        Map<String, String> values = new HashMap<>();
        children(name -> {
            if (!allowed.contains(name)) {
                throw unexpected(name);
            }
            values.put(name, text());
        });
        return new Fields(values);
    }

    /**
     * Whether the open element holds "true", in any case; "false" is the only other value.
     *
     * @param name of the element
     */
    public boolean isTrue(String name) {
        return new Fields(Map.of(name, text())).isTrue(name);
    }

    /** Reads the Key and the Value of an open Tag element. */
    public Map.Entry<String, String> tag() {
        Fields tag = fields("Key", "Value");
        return Map.entry(
                tag.text("Key").orElseThrow(() -> malformed("a Tag must have a Key")),
                tag.text("Value").orElseThrow(() -> malformed("a Tag must have a Value")));
    }

    /**
     * The text of child elements by name, and its conversions. Missing elements are empty; malformed ones are
     * MalformedXML.
     */
    public record Fields(Map<String, String> values) {
        /** The text as it is written. */
        public Optional<String> text(String name) {
            return Optional.ofNullable(values.get(name));
        }

        /** The trimmed text; empty string if the element is missing. */
        public String trimmed(String name) {
            return values.getOrDefault(name, "").trim();
        }

        public Optional<Integer> integer(String name) {
            return convert(name, "a whole number", Integer::valueOf);
        }

        /** A number of bytes. */
        public Optional<Long> size(String name) {
            return convert(name, "a number of bytes", text -> {
                if (!text.matches("\\d{1,18}")) {
                    throw new IllegalArgumentException(text);
                }
                return Long.valueOf(text);
            });
        }

        /** "true" or "false" in any case; false if the element is missing. */
        public boolean isTrue(String name) {
            return convert(name, "true or false", text -> {
                        if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
                            throw new IllegalArgumentException(text);
                        }
                        return Boolean.valueOf(text);
                    })
                    .orElse(false);
        }

        /** An ISO 8601 date, with or without a time. */
        public Optional<Instant> date(String name) {
            return convert(
                    name,
                    "an ISO 8601 date",
                    text -> HttpDates.parse(text)
                            .or(() -> HttpDates.parse(text + "T00:00:00Z"))
                            .orElseThrow(() -> new IllegalArgumentException(text)));
        }

        /** A constant of an enum, spelled as in Java. */
        public <E extends Enum<E>> Optional<E> constant(String name, Class<E> type) {
            return convert(
                    name, "one of " + Arrays.toString(type.getEnumConstants()), text -> Enum.valueOf(type, text));
        }

        private <T> Optional<T> convert(String name, String expected, Function<String, T> conversion) {
            return text(name).map(String::trim).map(text -> {
                try {
                    return conversion.apply(text);
                } catch (IllegalArgumentException e) {
                    throw malformed(name + " '" + text + "' must be " + expected);
                }
            });
        }
    }

    /** Advances to the next event and keeps {@link #depth}, the number of open elements below the root. */
    private int next() {
        try {
            int event = in.next();
            if (event == XMLStreamConstants.START_ELEMENT && ++depth > MAX_DEPTH + 1) {
                throw malformed("elements are nested deeper than " + MAX_DEPTH);
            }
            if (event == XMLStreamConstants.END_ELEMENT) {
                depth--;
            }
            if (event == XMLStreamConstants.DTD || event == XMLStreamConstants.ENTITY_REFERENCE) {
                throw malformed("document types and entities are not allowed");
            }
            return event;
        } catch (XMLStreamException e) {
            throw translate(e);
        }
    }

    /** Refuses documents of more than {@link #MAX_BYTES}. */
    private static final class BoundedInputStream extends FilterInputStream {
        private long count;

        BoundedInputStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int n = in.read(bytes, offset, length);
            count += Math.max(0, n);
            if (count > MAX_BYTES) {
                throw new S3Exception(
                                S3ErrorCode.MAX_MESSAGE_LENGTH_EXCEEDED,
                                "Your request was too big: an XML document has at most " + MAX_BYTES + " bytes.")
                        .with("MaxMessageLengthBytes", Integer.toString(MAX_BYTES));
            }
            return n;
        }
    }
}
