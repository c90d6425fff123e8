/** Builds references to the operator's documentation in docs/operating/, for use in error messages. */

/**
 * The directory of the documentation. The `souk` command and the launcher set `DOCS_DIRECTORY`, and the
 * default suits the root of a checkout. The variable has no `SOUK_` prefix, because `souk configure` would
 * mistake it for a setting of the running node.
 */
export const docsDirectory = process.env['DOCS_DIRECTORY'] ?? 'docs'

/**
 * Returns the sentence that refers to a page, such as `troubles/lost-disk`. Pass a string literal, so that a
 * test can check that the page exists.
 */
export function seePage(page: string): string {
  return `See ${docsDirectory}/operating/${page}.md.`
}
