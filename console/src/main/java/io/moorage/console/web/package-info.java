/**
 * What all pages share: the request ({@link io.moorage.console.web.Visit}), calls of the APIs, URLs, static files and formats. It must not
 * know any page.
 */
package io.moorage.console.web;
