/** The pages Files and Time, transfers, and shared links. Start with {@link io.moorage.console.files.FileAddress}. */
package io.moorage.console.files;
