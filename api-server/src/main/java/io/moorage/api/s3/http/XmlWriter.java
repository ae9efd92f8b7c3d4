package io.moorage.api.s3.http;

import java.io.BufferedWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes the elements of a response document. Not thread-safe. */
public final class XmlWriter {
    private static final String NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/";
    private static final String SCHEMA_INSTANCE = "http://www.w3.org/2001/XMLSchema-instance";
    private static final XMLOutputFactory FACTORY = XMLOutputFactory.newDefaultFactory();

    private final XMLStreamWriter out;

    private XmlWriter(XMLStreamWriter out) {
        this.out = out;
    }

    static byte[] write(XmlDocument document) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(1024);
        // The BufferedWriter hides the encoder from the JDK's stream writer, which would escape surrogate pairs if it
        // saw it. Without a size, it would copy its buffer for each write until that has 8,192 characters.
        BufferedWriter buffered = new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8), 1024);
        run(() -> {
            XMLStreamWriter xml;
            synchronized (FACTORY) {
                xml = FACTORY.createXMLStreamWriter(buffered);
            }
            xml.writeStartDocument("UTF-8", "1.0");
            xml.writeCharacters("\n");
            document.write(new XmlWriter(xml));
            xml.writeEndDocument();
            xml.flush();
        });
        try {
            buffered.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Writes the root element, in the namespace of S3. */
    public void root(String name, Runnable content) {
        root(name, NAMESPACE, content);
    }

    /** Writes the root element of a document that is not one of S3. */
    public void root(String name, String namespace, Runnable content) {
        run(() -> {
            out.writeStartElement(name);
            out.writeDefaultNamespace(namespace);
            content.run();
            out.writeEndElement();
        });
    }

    /** Writes an element that has child elements. */
    public void element(String name, Runnable content) {
        run(() -> {
            out.writeStartElement(name);
            content.run();
            out.writeEndElement();
        });
    }

    /** Writes an element with an xsi:type, such as the Grantee of an access control list. */
    public void typed(String name, String type, Runnable content) {
        run(() -> {
            out.writeStartElement(name);
            out.writeNamespace("xsi", SCHEMA_INSTANCE);
            out.writeAttribute("xsi", SCHEMA_INSTANCE, "type", type);
            content.run();
            out.writeEndElement();
        });
    }

    /** Writes an element that holds text. */
    public void text(String name, Object value) {
        run(() -> {
            out.writeStartElement(name);
            characters(value.toString());
            out.writeEndElement();
        });
    }

    /**
     * Writes an element with a text that the client knows already, or only shows. What XML forbids becomes U+FFFD, because a client that
     * cannot parse the response would miss the outcome of its request.
     */
    public void echo(String name, String text) {
        text(name, XmlCharacters.replaceForbidden(text));
    }

    /** Writes an element that holds text, if there is a value. */
    public void optional(String name, Optional<?> value) {
        value.ifPresent(present -> text(name, present));
    }

    /** Writes a Tag element. */
    public void tag(String key, String value) {
        element("Tag", () -> {
            text("Key", key);
            text("Value", value);
        });
    }

    /** Writes text into the element that is open. */
    public void characterData(String text) {
        run(() -> characters(text));
    }

    /**
     * Writes characters that XML 1.0 does not allow as references, as AWS does. Parsers would turn a bare CR into a
     * line feed.
     */
    private void characters(String text) throws XMLStreamException {
        int plain = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '\r' || XmlCharacters.isForbidden(c)) {
                out.writeCharacters(text.substring(plain, i));
                out.writeEntityRef("#x" + Integer.toHexString(c).toUpperCase(Locale.ROOT));
                plain = i + 1;
            }
        }
        out.writeCharacters(text.substring(plain));
    }

    private interface Writing {
        void run() throws XMLStreamException;
    }

    private static void run(Writing writing) {
        try {
            writing.run();
        } catch (XMLStreamException e) {
            throw new IllegalStateException("writing XML to memory failed", e);
        }
    }
}
