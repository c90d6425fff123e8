/**
 * Rewrites styles for the oldest supported browsers. A package has styles that are already lowered, and a
 * stand-in for this module (scripts/package/bundle.ts).
 */

import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** Returns the oldest version of each browser in package.json's `browserslist`, such as `safari 16.0`. */
export function listOldestBrowsers(): string[] {
  const { browserslist } = require('../../../../package.json') as { browserslist: string[] }
  return browserslist.map((query) => query.replace(' >= ', ' '))
}

/** Adds the classes that shop.js sets in a browser without popovers or the media feature `scripting`. */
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
  // Loaded on demand, because only a serving node needs it.
  const { transform, browserslistToTargets } = require('lightningcss') as typeof import('lightningcss')
  const code = Buffer.from(addFallbacks(css))
  const targets = browserslistToTargets(listOldestBrowsers())
  return Buffer.from(transform({ filename, code, targets, minify: true }).code).toString()
}
