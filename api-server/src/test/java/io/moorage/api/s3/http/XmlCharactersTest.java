package io.moorage.api.s3.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class XmlCharactersTest {

    private static String read(String text) throws IOException {
        return XmlCharacters.unmask(XmlReader.readMasked(
                new ByteArrayInputStream(("<Key>" + text + "</Key>").getBytes(UTF_8)), "Key", XmlReader::text));
    }

    @Test
    void forbiddenCharactersArriveRawOrAsReferences() throws IOException {
        assertThat(read("\1&#1;&#x001B;&#xFFFE;&#13;&#x24;\\")).isEqualTo("\1\1\33" + (char) 0xFFFE + "\r$\\");
    }

    @Test
    void textThatOnlyLooksLikeThemStays() throws IOException {
        assertThat(read("&amp;#1;<![CDATA[&#1;\2]]><!-- <![CDATA[ -->&#3;")).isEqualTo("&#1;&#1;\2\3");
        assertThat(read("&#xFDD0;0041" + (char) 0xFDD0 + "0041")).isEqualTo(((char) 0xFDD0 + "0041").repeat(2));
    }
}
