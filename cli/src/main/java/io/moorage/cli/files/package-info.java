/**
 * Transfers files between this machine and volumes, singly and as directory trees.
 * {@link io.moorage.cli.files.FileUpload} and {@link io.moorage.cli.files.Download} move single files;
 * {@link io.moorage.cli.files.Transfers} runs many at a time, and
 * {@link io.moorage.cli.files.TreeSync} transfers what differs. Used by the commands put, get, ls and others, which this
 * package does not know.
 */
package io.moorage.cli.files;
