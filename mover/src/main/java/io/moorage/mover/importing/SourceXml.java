package io.moorage.mover.importing;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.NullMarked;

/** An element of a source's document. Unlike a request, such a document may have elements that we do not know. */
@NullMarked
record SourceXml(String name, String text, List<SourceXml> children) {
    private static final int MAX_DEPTH = 12;

    /** Reads a whole document. Its root may have any name that begins with a text, in any case. */
    static SourceXml parse(InputStream document, String root) throws IOException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
        // The JDK counts each &quot; of a listing's ETags.
        factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
        factory.setProperty("jdk.xml.totalEntitySizeLimit", "0");
        try {
            XMLStreamReader in = factory.createXMLStreamReader(document);
            in.nextTag();
            if (!in.getLocalName().regionMatches(true, 0, root, 0, root.length())) {
                throw new XMLStreamException("its root element is not " + root);
            }
            return read(in, 0);
        } catch (XMLStreamException e) {
            throw new IOException(
                    "the source's answer is no document of S3; check that the endpoint is that of its S3 API", e);
        }
    }

    private static SourceXml read(XMLStreamReader in, int depth) throws XMLStreamException {
        if (depth > MAX_DEPTH) {
            throw new XMLStreamException("it is nested too deeply");
        }
        String name = in.getLocalName();
        StringBuilder text = new StringBuilder();
        List<SourceXml> children = new ArrayList<>();
        for (int event = in.next(); event != XMLStreamConstants.END_ELEMENT; event = in.next()) {
            if (event == XMLStreamConstants.START_ELEMENT) {
                children.add(read(in, depth + 1));
            } else if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                text.append(in.getTextCharacters(), in.getTextStart(), in.getTextLength());
            }
        }
        return new SourceXml(name, text.toString(), children);
    }

    Optional<SourceXml> child(String wanted) {
        for (SourceXml child : children) {
            if (child.name.equals(wanted)) {
                return Optional.of(child);
            }
        }
        return Optional.empty();
    }

    /** Returns the text of a child; "" if there is none. */
    String text(String child) {
        return child(child).map(SourceXml::text).orElse("");
    }

    /** Returns the children with one name of the child with another. */
    List<SourceXml> items(String list, String item) {
        return child(list).stream()
                .flatMap(found -> found.children.stream())
                .filter(found -> found.name.equals(item))
                .toList();
    }
}
