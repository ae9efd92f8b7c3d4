/**
 * The web console. Start with {@link io.moorage.console.ConsoleRoutes}, which lists its pages and actions, and {@link io.moorage.console.Dispatcher}.
 *
 * <p>The console decides about no right. It signs a user in, and then calls the REST and S3 APIs of its own server as that user. Its templates
 * are in {@code src/main/jte}. All its URLs are relative and have one segment, so that it works below any path of a proxy.
 */
package io.moorage.console;
