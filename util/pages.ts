/** Lets a message name the page of docs/operating/ that explains it. */

/**
 * The `souk` command sets this variable where the pages are installed. Otherwise they are the checkout's. It
 * has no `SOUK_` prefix, because `souk configure` would take it for a setting of the running node.
 */
const directory = process.env['DOCS_DIRECTORY'] ?? 'docs'

/** Returns the path of a page, such as `troubles/lost-disk`. Pass a literal, which a test looks up. */
export function pagePath(page: string): string {
  return `${directory}/operating/${page}.md`
}

/** Returns the sentence that refers to a page. */
export function seePage(page: string): string {
  return `See ${pagePath(page)}.`
}
