/** Finds the error messages of a source file in its syntax tree. */

import { parseAst } from 'vitest/node'
import { getChildren, type SyntaxNode } from './sources.ts'

/** The functions and classes that take a message, with its position among their arguments. */
const messageArguments: ReadonlyMap<unknown, number> = new Map(
  Object.entries({
    SoukError: 1,
    LineError: 1,
    failed: 1,
    invalidRequest: 0,
    notFound: 0,
    conflict: 0,
    forbidden: 0,
    requireFound: 1,
    invalidField: 1,
    fieldError: 2,
    invalid: 0,
    unreadable: 0,
    warn: 1,
    withValues: 0,
    nested: 0,
    atField: 1,
  }),
)
/** The properties and variables that hold a message. */
const messageNames: ReadonlySet<unknown> = new Set(['message', 'problem', 'reason'])

const getChild = (node: SyntaxNode, field: string) => node[field] as SyntaxNode | null | undefined
const getName = (node: SyntaxNode, field: string): unknown => getChild(node, field)?.['name']

function findMessage(node: SyntaxNode): SyntaxNode | null | undefined {
  if (node.type === 'Property' && messageNames.has(getName(node, 'key'))) return getChild(node, 'value')
  if (node.type === 'VariableDeclarator' && messageNames.has(getName(node, 'id')))
    return getChild(node, 'init')
  const callee = getChild(node, 'callee')
  const isOfRow = callee && getName(callee, 'property') === 'toError'
  const position = isOfRow ? 0 : messageArguments.get(getName(node, 'callee'))
  return position === undefined ? null : (node['arguments'] as SyntaxNode[])[position]
}

/** Returns the texts that an expression can have. Each value of a template is written as `${}`. */
function listTexts(node: SyntaxNode | null | undefined): string[] {
  if (!node) return []
  if (node.type === 'Literal') return typeof node['value'] === 'string' ? [node['value']] : []
  if (node.type === 'TemplateLiteral')
    return [(node['quasis'] as { value: { cooked: string } }[]).map(({ value }) => value.cooked).join('${}')]
  const isChoice = node.type === 'ConditionalExpression' || node.type === 'LogicalExpression'
  const branches = isChoice ? ['consequent', 'alternate', 'left', 'right'] : []
  return branches.flatMap((field) => listTexts(getChild(node, field)))
}

function returnsMessage(source: string, node: SyntaxNode): boolean {
  const type = getChild(node, 'returnType')
  return /^: (Message|Message \| null)$/.test(type ? source.slice(type.start, type['end'] as number) : '')
}

/**
 * Returns all string literals of a TypeScript file, and the texts of its messages: what it passes to a
 * function that takes a message, names like one, or returns as a `Message`. Codes have no space, and are left
 * out.
 */
export function findTexts(source: string): { literals: string[]; messages: string[] } {
  const literals: string[] = []
  const messages: string[] = []
  const visit = (node: SyntaxNode, isInMessageFunction: boolean): void => {
    if (node.type === 'Literal') literals.push(...listTexts(node))
    const isReturned = isInMessageFunction && node.type === 'ReturnStatement'
    messages.push(...listTexts(isReturned ? getChild(node, 'argument') : findMessage(node)))
    const isInside = node.type.includes('Function') ? returnsMessage(source, node) : isInMessageFunction
    for (const child of getChildren(node)) visit(child, isInside)
  }
  visit(parseAst(source, { lang: 'ts' }) as unknown as SyntaxNode, false)
  return { literals, messages: messages.filter((text) => text.includes(' ')) }
}
