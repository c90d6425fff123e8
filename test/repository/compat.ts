/** Finds what the oldest supported browsers lack, by MDN's compatibility data. */

import { createRequire } from 'node:module'
import { relative, resolve } from 'node:path'
import type {
  CompatData,
  CompatStatement,
  Identifier,
  SimpleSupportStatement,
} from '@mdn/browser-compat-data'
import { transformSync } from 'rolldown/utils'
import type { Node } from 'typescript/ast'
import { isBindingElement, isIdentifier } from 'typescript/ast/is'
import { API, type Project } from 'typescript/sync'
import { listOldestBrowsers } from '#http/core/ui/assets/lower.ts'
import { root } from './sources.ts'

const data = createRequire(import.meta.url)('@mdn/browser-compat-data') as CompatData
const mdnNames: { readonly [name: string]: string } = {
  ios_saf: 'safari_ios',
  samsung: 'samsunginternet_android',
}
const oldest = listOldestBrowsers().map((browser) => browser.split(' ') as [name: string, version: string])
const compareVersions = new Intl.Collator('en', { numeric: true }).compare

function supports({ support }: CompatStatement, [name, version]: readonly [string, string]): boolean {
  const given = support[(mdnNames[name] ?? name) as keyof typeof support]
  const isInEffect = (one: SimpleSupportStatement): boolean =>
    typeof one.version_added === 'string' &&
    compareVersions(one.version_added.replace('≤', ''), version) <= 0 &&
    (one.version_removed === undefined || compareVersions(one.version_removed, version) > 0) &&
    (one.flags ?? one.prefix ?? one.alternative_name) === undefined
  return given === undefined || [given].flat().some(isInEffect)
}

/** Returns whether one of the oldest browsers, or the named one, lacks a feature that MDN knows. */
function isLacking(feature: Identifier | undefined, only?: string): boolean {
  const { __compat: compat } = feature ?? {}
  return compat !== undefined && oldest.some((one) => (only ?? one[0]) === one[0] && !supports(compat, one))
}

function find(parent: Identifier | undefined, name: string): Identifier | undefined {
  return parent !== undefined && name !== '__compat' && Object.hasOwn(parent, name) ? parent[name] : undefined
}

function listChildren(parent: Identifier): [name: string, feature: Identifier][] {
  return Object.entries(parent).filter((entry): entry is [string, Identifier] => entry[0] !== '__compat')
}

/** Lists the globals and members that the oldest version of a browser lacks, such as `URL.parse_static`. */
export function listLackingApis(browser: string): string[] {
  return [data.api, data.javascript['builtins']!].flatMap(listChildren).flatMap(([name, owner]) => {
    if (isLacking(owner, browser)) return name
    return listChildren(owner).flatMap(([member, one]) =>
      isLacking(one, browser) ? `${name}.${member}` : [],
    )
  })
}

/** MDN has the CSS functions at several depths below `css.types`. */
function listFunctions(parent: Identifier): [name: string, feature: Identifier][] {
  return listChildren(parent).flatMap(([name, feature]) => {
    const isFunction = feature.__compat?.description?.includes(`<code>${name}()</code>`) === true
    return [...(isFunction ? [[name, feature] as [string, Identifier]] : []), ...listFunctions(feature)]
  })
}
const cssFunctions = Map.groupBy(listFunctions(data.css['types']!), ([name]) => name)

/** Lists what some browser lacks of a minified stylesheet. It skips the rules within `@supports`. */
export function checkCss(css: string): string[] {
  const { properties, selectors, types, 'at-rules': atRules } = data.css
  const text = css
    .replaceAll(/"[^"]*"|url\([^)"]*\)/g, '')
    .replaceAll(/@supports[^{]*\{(?:[^{}]*\{(?:[^{}]|\{[^{}]*\})*\})*\}/g, '')
  const lacking = new Set<string>()
  const check = (label: string, feature: Identifier | undefined): void => {
    if (isLacking(feature)) lacking.add(label)
  }
  for (const [, prelude = ''] of text.matchAll(/(?<=^|[{};])([^{};]*)\{/g)) {
    const [, rule] = /^@([\w-]+)/.exec(prelude) ?? []
    if (rule !== undefined) check(`@${rule}`, find(atRules, rule))
    for (const [, name = ''] of prelude.matchAll(rule === undefined ? /:([a-z][\w-]*)/g : /\(([\w-]+)/g))
      if (rule === undefined) check(`:${name}`, find(selectors, name))
      else check(`@${rule} (${name})`, find(find(atRules, rule), name))
  }
  for (const [, name = '', value = ''] of text.matchAll(/(?<=[{;])([\w-]+):([^{};]*)(?=[;}])/g)) {
    const property = find(properties, name)
    // Lightning CSS has added the prefix that a browser needs, and a phone has no cursor.
    if (text.includes(`-webkit-${name}:`) || name === 'cursor') continue
    check(name, property)
    for (const [, word = '', parenthesis] of value.matchAll(/(?<![\w-])([a-z][\w-]*)(\()?/g))
      if (parenthesis === undefined)
        check(`${name}: ${word}`, isLacking(property) ? undefined : find(property, word))
      else if (cssFunctions.get(word)?.every(([, one]) => isLacking(one))) lacking.add(`${word}()`)
    for (const [, unit = ''] of value.matchAll(/\d([a-z]+)\b/g))
      check(unit, find(find(types, 'length'), unit))
    if (/\(from /.test(value)) check('relative colors', types!['color']!['rgb']!['relative_syntax'])
  }
  return [...lacking]
}

/** Lists the elements and input types of an HTML template that some browser lacks. */
export function checkHtml(source: string): string[] {
  const elements = data.html['elements']!
  return [...source.matchAll(/<([a-z]+)[\s>]|\btype(?:="|: ')([a-z-]+)["']/g)]
    .filter(([, tag, type]) => isLacking(tag ? find(elements, tag) : find(elements['input'], `type_${type}`)))
    .map(([, tag, type]) => (tag ? `<${tag}>` : `type="${type}"`))
}

/** Returns whether a script has syntax that a compiler would have to rewrite for the oldest browsers. */
export function hasNewSyntax(source: string): boolean {
  const engines = oldest.map(([name, version]) => name.replace('_saf', '') + version)
  const [lowered, kept] = [engines, ['esnext']].map((target) => transformSync('a.js', source, { target }))
  if (lowered!.errors.length > 0) throw new Error(lowered!.errors[0]!.message)
  return lowered!.code !== kept!.code
}

/** Returns MDN's entry for a name in a script, given the type that it is read from and its declared owner. */
function findApi(owners: readonly string[], name: string): Identifier | undefined {
  const { api, javascript } = data
  const parents = [api, javascript['builtins']!]
  const features = owners.flatMap((owner) =>
    owner === ''
      ? [...parents, api['Window']].map((parent) => find(parent, name))
      : parents
          .map((parent) => find(parent, owner))
          .flatMap((one) => [find(one, name), find(one, `${name}_static`)]),
  )
  return features.find((feature) => feature !== undefined)
}

/** TypeScript's names for what MDN calls otherwise. */
const toMdnOwner = (name: string): string =>
  name.replace(/Constructor$|^Readonly/, '').replace(/^IteratorObject$/, 'Iterator')

function checkFile({ program, checker }: Project, path: string): string[] {
  const names: Node[] = []
  const visit = (node: Node): void => {
    if (isIdentifier(node)) names.push(node)
    else node.forEachChild(visit)
  }
  program.getSourceFile(path)!.forEachChild(visit)
  return checker.getSymbolAtLocation(names).flatMap((found, at) => {
    const { parent } = names[at]!
    const source = isBindingElement(parent)
      ? parent.parent
      : 'expression' in parent
        ? parent.expression
        : null
    const getType = () =>
      source && source !== names[at] ? checker.getTypeAtLocation(source as Node) : undefined
    const symbol =
      found && isBindingElement(parent) ? checker.getPropertyOfType(getType()!, found.name) : found
    if (!symbol?.declarations.some((one) => /\/lib\.[\w.]+\.d\.ts$/.test(one.path))) return []
    const declared = toMdnOwner(symbol.getParent()?.name ?? '')
    // A member of a mixin, such as `ParentNode`, or of an interface object is listed under another name.
    const owners = [
      declared,
      ...(declared === '__type' ? [] : ['HTMLElement', 'Element', 'Document', 'Navigator']),
    ]
    if (source && isIdentifier(source as Node)) owners.splice(1, 0, (source as Node & { text: string }).text)
    return isLacking(findApi(owners, symbol.name)) ? `${relative(root, path)}: ${symbol.name}` : []
  })
}

/** Lists the globals and members that the scripts of TypeScript projects use, and that some browser lacks. */
export function checkScripts(configPaths: readonly string[]): string[] {
  const api = new API({ cwd: root })
  try {
    const snapshot = api.createSnapshot({ openProjects: configPaths.map((path) => resolve(root, path)) })
    const found = snapshot.getProjects().flatMap((project) => {
      const paths = project.program.getSourceFileNames().filter((path) => path.endsWith('.js'))
      return paths.flatMap((path) => checkFile(project, path))
    })
    return [...new Set(found)]
  } finally {
    api.close()
  }
}
