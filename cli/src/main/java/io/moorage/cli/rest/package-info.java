/**
 * How commands reach the REST API: {@link io.moorage.cli.rest.AccessKey} reads their credentials, and {@link io.moorage.cli.rest.Clients}
 * sets up the client of the module {@code sdk}. This package knows no command.
 */
package io.moorage.cli.rest;
