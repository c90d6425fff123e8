// MDN's data takes much memory, which the other files of a shared process would keep.
// @module-tag isolated

/**
 * Tests that styles, scripts and markup work in every browser that the `browserslist` of package.json names.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { lowerCss } from '#http/core/ui/assets/lower.ts'
import { checkCss, checkHtml, checkScripts, hasNewSyntax } from './compat.ts'
import { repositoryFiles, root } from './sources.ts'

/** What the styles may use although an old browser ignores it, and what that browser shows instead. */
const optionalCss = new Map(
  Object.entries({
    ':popover-open': 'the same, by a class',
    '@media (scripting)': 'the same with scripts, by a class',
    '@page': 'its own margins in print',
    'color-mix()': 'no tint. Use it for nothing else',
    'field-sizing': 'a field of a fixed size',
    'float: inline-end': 'the text in its line',
    'font-synthesis-weight': 'a bolder heading',
    'forced-color-adjust': 'the same, because Safari forces no colors',
    'justify-content: safe': 'the items at the start',
    'scrollbar-width': 'a usual scrollbar',
    'text-wrap': 'usual line breaks',
  }),
)

/** What the scripts may use although an old browser lacks it, and what that browser does instead. */
const optionalApis = new Map([
  ['http/core/ui/assets/worker.js: keepalive', 'it loads a photo with its page'],
  ['http/core/ui/scanner/scanner.js: vibrate', 'it refuses a scan only in red and with a buzzer'],
])

const files = repositoryFiles().filter((path) => /^(http\/|features\/|util\/.*\.js$)/.test(path))
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const listFiles = (extension: string): string[] => files.filter((path) => path.endsWith(extension))

test('after transpilation, the stylesheets require no CSS feature that a supported browser lacks', () => {
  const found = listFiles('.css').flatMap((path) =>
    checkCss(lowerCss(path, read(path))).map((feature) => ({ path, feature })),
  )
  expect(
    found.filter(({ feature }) => !optionalCss.has(feature)),
    'put it into @supports, or into `optionalCss` if the page works without it',
  ).toEqual([])
})

test('modern CSS is transpiled for older browsers, and the check reports features that can’t be transpiled', () => {
  const check = (css: string): string[] => checkCss(lowerCss('a.css', css))
  const lowered = lowerCss('a.css', '@media (width >= 9px) { a { b { color: light-dark(red, tan) } } }')
  expect(lowered).toMatch(/^@media \(min-width:9px\)\{a b\{color:var\(/)
  const css = 'a:user-invalid { anchor-name: --a; top: 1lh; left: round(var(--a), 1px); display: ruby }'
  expect(check(`@starting-style { ${css} }`).toSorted()).toEqual(
    ['@starting-style', ':user-invalid', 'anchor-name', 'lh', 'round()', 'display: ruby'].toSorted(),
  )
  expect(check(`@supports (top: 1lh) { ${css} }`)).toEqual([])
})

test('the pages have no element or input that a supported browser lacks', () => {
  expect(checkHtml('<search><input type="month" /><input type="date" />')).toEqual([
    '<search>',
    'type="month"',
  ])
  expect(listFiles('.ts').flatMap((path) => checkHtml(read(path)).map((one) => `${path}: ${one}`))).toEqual(
    [],
  )
})

test('every supported browser can parse the scripts', () => {
  expect(['/(?<=a)b/', '/[a]/v', 'class A { static {} }'].filter((one) => !hasNewSyntax(one))).toEqual([])
  const paths = [...listFiles('.js'), 'node_modules/htmx.org/dist/htmx.min.js']
  expect(paths.filter((path) => hasNewSyntax(read(path)))).toEqual([])
})

test('the scripts use no API that a supported browser lacks', () => {
  const directory = mkdtempSync(join(tmpdir(), 'souk-compat-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const config = join(directory, 'tsconfig.json')
  const sample = join(directory, 'sample.js')
  writeFileSync(config, JSON.stringify({ extends: join(root, 'http/tsconfig.browser.json'), include: ['*'] }))
  writeFileSync(
    sample,
    `document.querySelector('div')?.showPopover(); URL.parse('a'); Object.groupBy([], String)
    new Set().values().map(String); requestIdleCallback(String); const { ariaBrailleLabel } = document.body
    JSON.parse('[]'); [].toSorted().map(String)`,
  )
  const found = checkScripts([config, 'http/tsconfig.browser.json', 'http/tsconfig.worker.json'])
  const isSample = (line: string): boolean => line.includes('sample.js: ')
  expect(found.filter(isSample).map((line) => line.split(': ')[1])).toEqual(
    'showPopover parse groupBy map requestIdleCallback ariaBrailleLabel'.split(' '),
  )
  expect(found.filter((line) => !isSample(line) && !optionalApis.has(line))).toEqual([])
})
