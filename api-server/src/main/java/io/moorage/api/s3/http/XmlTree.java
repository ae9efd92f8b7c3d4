package io.moorage.api.s3.http;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * An XML element in memory, without its attributes. It lets a caller take a document apart before a strict parser reads it. Immutable.
 *
 * @param text as it is written; empty if the element has children
 */
@NullMarked
public record XmlTree(String name, String text, List<XmlTree> children) {
    public XmlTree {
        children = List.copyOf(children);
    }

    public static XmlTree of(String name, XmlTree... children) {
        return new XmlTree(name, "", List.of(children));
    }

    public static XmlTree of(String name, String text) {
        return new XmlTree(name, text, List.of());
    }

    /** Returns the children with a name. */
    public List<XmlTree> all(String child) {
        return children.stream().filter(each -> each.name.equals(child)).toList();
    }

    /** Returns the first element on a path of names below this one. */
    public Optional<XmlTree> find(String... path) {
        Optional<XmlTree> found = Optional.of(this);
        for (String step : path) {
            found = found.flatMap(parent -> parent.all(step).stream().findFirst());
        }
        return found;
    }

    /** Returns the trimmed text of the element that {@link #find} finds; empty if there is none. */
    public String textOf(String... path) {
        return find(path).map(found -> found.text.trim()).orElse("");
    }

    public XmlTree withChildren(List<XmlTree> others) {
        return new XmlTree(name, "", others);
    }

    /** Adds a last child. */
    public XmlTree with(XmlTree child) {
        return withChildren(Stream.concat(children.stream(), Stream.of(child)).toList());
    }

    /** Removes all children with a name. */
    public XmlTree without(String child) {
        return withChildren(
                children.stream().filter(each -> !each.name.equals(child)).toList());
    }

    /** Changes all children with a name. */
    public XmlTree changing(String child, UnaryOperator<XmlTree> change) {
        return withChildren(children.stream()
                .map(each -> each.name.equals(child) ? change.apply(each) : each)
                .toList());
    }

    /** Returns the document whose root is this element. */
    public InputStream open() {
        XmlDocument document = xml -> xml.root(name, () -> writeContent(xml));
        return new ByteArrayInputStream(document.bytes());
    }

    private void writeContent(XmlWriter xml) {
        xml.characterData(text);
        children.forEach(child -> xml.element(child.name, () -> child.writeContent(xml)));
    }
}
