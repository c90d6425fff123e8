/**
 * The feature level of this release. Raise it once in a release that adds what the previous one can't read,
 * such as a command, a query or a column. A changed rule needs none. See docs/internals/compatibility.md.
 */
export const featureLevel = 1
