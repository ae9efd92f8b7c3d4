/**
 * The encodings of a node's files that only earlier releases wrote. {@code docs/development/design/old-encodings.md} lists them. This package
 * must not know the classes that use what it reads.
 */
package io.moorage.node.oldfiles;
