/** Lists the repository's files, and extracts the imports of a source file from its syntax tree. */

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

/** Returns the paths of the TypeScript files in all layers of the product, relative to the root. */
export function listProductFiles(): string[] {
  return repositoryFiles().filter((path) => /^(util|crdt|node|http|features|server|cli)\/.*\.ts$/.test(path))
}

/** Returns whether a file is part of the node that the simulator runs: below `http/`, or a feature's module. */
export function isSimulated(path: string): boolean {
  return /^(util|crdt|node|features\/[\w-]+\/node)\//.test(path)
}

/** Returns the text of a file, whose `path` is relative to the root. */
export function readSource(path: string): string {
  return readFileSync(join(root, path), 'utf8')
}

export type Import = {
  /** A path relative to the root for a file in the repository, else the specifier as written. */
  readonly target: string
  readonly typeOnly: boolean
  readonly line: number
}

type SourceInfo = {
  readonly imports: readonly Import[]
  /** Whether the file has a class, or a function that creates a service from the core or from a context. */
  readonly hasService: boolean
}

export type SyntaxNode = { readonly type: string; readonly start: number; readonly [field: string]: unknown }

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string'
}

/** Parses a TypeScript file, whose `path` is relative to the root. Throws on a syntax error. */
function analyzeSource(path: string, source: string): SourceInfo {
  const program: unknown = parseAst(source, { lang: path.endsWith('x') ? 'tsx' : 'ts' })
  const imports: Import[] = []
  let hasService = /^export function create\w+\([^)]*: (Core|\w+Context|\w+Service)\b/m.test(source)
  const lineStarts = [...source.matchAll(/^/gm)].map(({ index }) => index)
  const lineOf = (node: SyntaxNode): number => lineStarts.findLastIndex((start) => start <= node.start) + 1
  const visit = (node: SyntaxNode): void => {
    hasService ||= node.type === 'ClassBody'
    const found = toImport(path, node)
    if (found !== null) imports.push({ ...found, line: lineOf(node) })
    for (const child of getChildren(node)) visit(child)
  }
  if (isNode(program)) visit(program)
  return { imports, hasService }
}

const analyzed = new Map<string, SourceInfo>()

/** Like {@link analyzeSource}, for a file of the repository. Each file is parsed once per process. */
export function analyzeFile(path: string): SourceInfo {
  return analyzed.getOrInsertComputed(path, () => analyzeSource(path, readSource(path)))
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

function toImport(path: string, node: SyntaxNode): Omit<Import, 'line'> | null {
  const isImport = /^(Import(Declaration|Expression)|Export(Named|All)Declaration|TSImportType)$/.test(
    node.type,
  )
  const source = node['source']
  if (!isImport || !isNode(source)) return null
  const specifier = typeof source['value'] === 'string' ? source['value'] : '(computed)'
  const specifiers = Array.isArray(node['specifiers']) ? node['specifiers'].filter(isNode) : []
  return {
    target: specifier.startsWith('.')
      ? posix.join(posix.dirname(path), specifier)
      : specifier.replace(/^#/, ''),
    typeOnly: isTypeOnly(node, specifiers),
  }
}

function isTypeOnly(node: SyntaxNode, specifiers: readonly SyntaxNode[]): boolean {
  const isType = (part: SyntaxNode): boolean => part['importKind'] === 'type' || part['exportKind'] === 'type'
  if (node.type === 'TSImportType' || isType(node)) return true
  return specifiers.length > 0 && specifiers.every(isType)
}
