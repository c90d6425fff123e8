/**
 * Transpiles ("lowers") styles for the oldest supported browsers. In a release package, the styles are
 * already transpiled, and a stub replaces this module (scripts/package/bundle.ts).
 */

import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** Returns the oldest version of each browser in package.json's `browserslist`, such as `safari 16.0`. */
export function listOldestBrowsers(): string[] {
  const { browserslist } = require('../../../../package.json') as { browserslist: string[] }
  return browserslist.map((query) => query.replace(' >= ', ' '))
}

/**
 * Adds fallback selectors for browsers without popovers or without the media feature `scripting`. In those
 * browsers, shop.js sets the matching classes.
 */
function addFallbacks(css: string): string {
  return css
    .replaceAll(':popover-open', ':is(:popover-open,.popover-open)')
    .replaceAll(/^@media \(scripting: enabled\) (\{$[^]*?^\})/gm, '$&:where(.has-scripts)$1')
}

/**
 * Returns a stylesheet minified, and in the syntax of the oldest supported browsers.
 * @throws If it has a syntax error.
 */
export function lowerCss(filename: string, css: string): string {
  // Load lightningcss on demand, because only a node that serves pages needs it.
  const { transform, browserslistToTargets } = require('lightningcss') as typeof import('lightningcss')
  const code = Buffer.from(addFallbacks(css))
  const targets = browserslistToTargets(listOldestBrowsers())
  return Buffer.from(transform({ filename, code, targets, minify: true }).code).toString()
}
