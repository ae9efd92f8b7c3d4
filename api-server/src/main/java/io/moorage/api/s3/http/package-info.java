/**
 * HTTP as S3 speaks it: bucket and key of a request, headers, conditions, XML documents, error codes. Start
 * with {@link io.moorage.api.s3.http.RequestHead}. This package knows no stored data.
 *
 * <p>{@link io.moorage.api.s3.http.S3ErrorCode} lists the errors with their statuses and messages. A handler throws an
 * {@link io.moorage.api.s3.http.S3Exception}, which writes itself as an XML document.
 *
 * <p>XML is read and written with the JDK's StAX parser. jackson-dataformat-xml 2.22 was tried instead and removes no
 * code: its reader accepts any root element, attributes in place of elements and text after the document; its writer
 * refuses keys with control characters, which S3 lists as character references; and neither saves the checks that the
 * error codes of S3 need. Writing a page of 1,000 keys takes about 6 ms with either.
 */
package io.moorage.api.s3.http;
