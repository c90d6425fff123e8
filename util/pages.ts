/** Builds references to the operator's documentation in docs/operating/, for use in error messages. */

/**
 * The directory of the documentation. The `souk` command and the launcher set `DOCS_DIRECTORY`, and the
 * default suits the root of a checkout. The variable has no `SOUK_` prefix, because `souk configure` would
 * mistake it for a setting of the running node.
 */
export const docsDirectory = process.env['DOCS_DIRECTORY'] ?? 'docs'

/**
 * The pages and pictures of the manual that a node serves, as globs from the parent of `docsDirectory`. Every
 * package installs them. Examples of code and configuration are not served, because an operator may have added
 * secrets to them in a checkout.
 */
export const manualFiles = ['docs/**/*.md', 'docs/**/*.png', 'CHANGELOG.md', 'SECURITY.md', 'bench/*.md']

/**
 * Returns the sentence that refers to a page, such as `troubles/lost-disk`. Pass a string literal, so that a
 * test can check that the page exists.
 */
export function seePage(page: string): string {
  return `See ${docsDirectory}/operating/${page}.md.`
}
