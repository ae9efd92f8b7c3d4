/**
 * Reconciles Imports ({@code docs/development/design/imports.md}). Start with {@link io.moorage.operator.importing.ImportReconciler}. The
 * mover reads the source and copies its objects. This package decides, and creates the Volumes and StorageUsers. It never calls the source.
 */
package io.moorage.operator.importing;
