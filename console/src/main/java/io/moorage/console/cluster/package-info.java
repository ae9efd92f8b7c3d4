/** The pages Overview, Nodes and Users. Each class has a page's model, its handler and its actions. */
package io.moorage.console.cluster;
