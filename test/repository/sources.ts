/**
 * Lists the repository's files, and extracts the imports and global names of a source file from its syntax
 * tree.
 */

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseAst } from 'vitest/node'

export const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))

/** Returns the paths of all tracked and unignored files, relative to the root of the working tree. */
export function repositoryFiles(tree = root): string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard']
  const listed = execFileSync('git', args, { cwd: tree, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 })
  const files = new Set(listed.split('\0').filter((path) => path !== ''))
  return [...files].filter((path) => existsSync(join(tree, path))).toSorted()
}

export type Import = {
  /** A path relative to the root for a file in the repository, else the specifier as written. */
  readonly target: string
  readonly typeOnly: boolean
  /** Imported names; `*` for everything. */
  readonly names: readonly string[]
  readonly line: number
}

/** A use of a name, such as `Date` or `process.hrtime`, as a value or as a type. */
type Use = { readonly name: string; readonly line: number }

export type SourceInfo = {
  readonly imports: readonly Import[]
  readonly uses: readonly Use[]
  readonly hasClass: boolean
}

export type SyntaxNode = { readonly type: string; readonly start: number; readonly [field: string]: unknown }

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string'
}

/** Parses a TypeScript file, whose `path` is relative to the root. Throws on a syntax error. */
export function analyzeSource(path: string, source: string): SourceInfo {
  const program: unknown = parseAst(source, { lang: path.endsWith('x') ? 'tsx' : 'ts' })
  const imports: Import[] = []
  const uses: Use[] = []
  let hasClass = false
  const lineStarts = [...source.matchAll(/^/gm)].map(({ index }) => index)
  const lineOf = (node: SyntaxNode): number => lineStarts.findLastIndex((start) => start <= node.start) + 1
  const visit = (node: SyntaxNode): void => {
    hasClass ||= node.type === 'ClassBody'
    const found = toImport(path, node)
    if (found !== null) imports.push({ ...found, line: lineOf(node) })
    const name = getUsedName(node)
    if (name !== null) uses.push({ name, line: lineOf(node) })
    for (const child of getChildren(node)) visit(child)
  }
  if (isNode(program)) visit(program)
  return { imports, uses, hasClass }
}

const analyzed = new Map<string, SourceInfo>()

/** Like {@link analyzeSource}, for a file of the repository. Each file is parsed once per process. */
export function analyzeFile(path: string): SourceInfo {
  return analyzed.getOrInsertComputed(path, () => analyzeSource(path, readFileSync(join(root, path), 'utf8')))
}

/** Returns a node's children, except property names: `shop.performance` is not a use of `performance`. */
export function getChildren(node: SyntaxNode): SyntaxNode[] {
  const label = node['computed'] === true ? null : labelField(node.type)
  const children: SyntaxNode[] = []
  for (const field in node) {
    if (field === label) continue
    const value = node[field]
    if (Array.isArray(value)) children.push(...value.filter(isNode))
    else if (isNode(value)) children.push(value)
  }
  return children
}

function labelField(type: string): string | null {
  if (type === 'MemberExpression') return 'property'
  return /^(Property|PropertyDefinition|MethodDefinition|TSPropertySignature|TSMethodSignature)$/.test(type)
    ? 'key'
    : null
}

function getUsedName(node: SyntaxNode): string | null {
  if (node.type === 'MemberExpression') return memberName(node)
  return node.type === 'Identifier' ? String(node['name']) : null
}

/**
 * Returns `Math.random` for both `Math.random` and `globalThis.Math.random`, and null for other kinds of
 * expression.
 */
function memberName(node: SyntaxNode): string | null {
  const { object, property } = node as { object?: unknown; property?: unknown }
  if (!isNode(object) || !isNode(property)) return null
  const last =
    property.type === 'Literal' ? property['value'] : node['computed'] === true ? null : property['name']
  const first = object.type === 'MemberExpression' ? memberName(object) : getName(object)
  if (typeof last !== 'string' || first === null) return null
  return first === 'globalThis' || first === 'global' ? last : `${first}.${last}`
}

function getName(node: SyntaxNode): string | null {
  return node.type === 'Identifier' ? String(node['name']) : null
}

function toImport(path: string, node: SyntaxNode): Omit<Import, 'line'> | null {
  const isImport = /^(Import(Declaration|Expression)|Export(Named|All)Declaration|TSImportType)$/.test(
    node.type,
  )
  const source = node['source']
  if (!isImport || !isNode(source)) return null
  const specifier = typeof source['value'] === 'string' ? source['value'] : '(computed)'
  const specifiers = Array.isArray(node['specifiers']) ? node['specifiers'].filter(isNode) : []
  return {
    target: specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : specifier,
    typeOnly: isTypeOnly(node, specifiers),
    names: specifiers.length === 0 ? ['*'] : specifiers.map(importedName),
  }
}

function isTypeOnly(node: SyntaxNode, specifiers: readonly SyntaxNode[]): boolean {
  const isType = (part: SyntaxNode): boolean => part['importKind'] === 'type' || part['exportKind'] === 'type'
  if (node.type === 'TSImportType' || isType(node)) return true
  return specifiers.length > 0 && specifiers.every(isType)
}

function importedName(specifier: SyntaxNode): string {
  const imported = specifier['imported'] ?? specifier['local']
  if (specifier.type === 'ImportNamespaceSpecifier' || specifier.type === 'ImportDefaultSpecifier') return '*'
  return isNode(imported) ? String(imported['name'] ?? imported['value']) : '*'
}
