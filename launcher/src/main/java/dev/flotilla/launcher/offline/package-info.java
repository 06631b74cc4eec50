/**
 * Joins the modules {@code transfer} and {@code backup}: sources and targets of a copy that work on
 * the files of groups that are not running. A restore of RDB files and an undelete use them.
 */
@NullMarked
package dev.flotilla.launcher.offline;

import org.jspecify.annotations.NullMarked;
