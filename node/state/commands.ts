/** All kinds of commands, room by room, and how each is read. */
import type { z } from 'zod'
import { accountCommands } from '../accounts/commands.ts'
import { catalogCommands } from '../catalog/commands.ts'
import { clusterCommands } from '../cluster/commands.ts'
import { erasureCommands } from '../erasure/commands.ts'
import { feedCommands } from '../feed/commands.ts'
import { Fault } from '../kit/faults.ts'
import { compiled } from '../kit/id-schemas.ts'
import { isDrawnCommand } from '../kit/ids.ts'
import { envelopeSchema, lowestLevel } from '../log/commands.ts'
import type {
  Command,
  CommandBody,
  CommandChecks,
  CommandKind,
  CommandRule,
  CommandRules,
} from '../log/commands.ts'
import type { CommandResult } from '../log/outcome.ts'
import { orderCommands } from '../orders/commands.ts'
import { preferenceCommands } from '../preferences/commands.ts'
import { webhookCommands } from '../webhooks/commands.ts'
import type { ShopTables } from './shop-tables.ts'
import { stateCommands } from './state-decide.ts'

export const rules: CommandRules<CommandKind, ShopTables> = {
  ...clusterCommands,
  ...preferenceCommands,
  ...catalogCommands,
  ...accountCommands,
  ...orderCommands,
  ...erasureCommands,
  ...feedCommands,
  ...webhookCommands,
  ...stateCommands,
}

export function isKnownKind(kind: string): kind is CommandKind {
  return Object.hasOwn(rules, kind)
}

/** The body of a command is of the kind that it says. */
export function ruleOf({ kind }: CommandBody): CommandRule<CommandKind, ShopTables> {
  return rules[kind] as unknown as CommandRule<CommandKind, ShopTables>
}

type Parsed = { readonly command: Command } | { readonly reason: string }

function reasonOf({ issues: [issue] }: z.ZodError, prefix: string): string {
  return `not a valid command: ${[prefix, ...(issue?.path ?? [])].filter((part) => part !== '').join('.')}: ${issue?.message}`
}

export function parseCommand(raw: unknown): Parsed {
  const envelope = compiled(envelopeSchema).safeParse(raw)
  if (!envelope.success) return { reason: reasonOf(envelope.error, '') }
  const { body } = raw as { body?: { kind?: unknown } }
  const kind = body?.kind
  if (typeof kind !== 'string' || !isKnownKind(kind))
    return { reason: 'not a valid command: body.kind: unknown' }
  const parsed = compiled(rules[kind].body).safeParse(body)
  if (!parsed.success) return { reason: reasonOf(parsed.error, 'body') }
  return { command: { ...envelope.data, body: { kind, ...parsed.data } as CommandBody } }
}

/** Whether a client may repeat it for a day. A repeated order finds itself among the orders. */
export function isKeptForDay({ id, body }: Pick<Command, 'id' | 'body'>): boolean {
  return !isDrawnCommand(id) && ruleOf(body).isRepeatableForDay === true
}

/** Null when the rows that the command made answer a repeat. */
export function keptOf(body: CommandBody, result: CommandResult): object | null {
  if (!result.ok) return result
  const rule = ruleOf(body)
  return rule.decided === undefined ? (rule.keep?.(result.value) ?? result) : null
}

/** The first answer to this command; null when it has none, or had it too long ago. */
export function firstResult(
  rows: ShopTables,
  { id, body }: Pick<Command, 'id' | 'body'>,
): CommandResult | null {
  const rule = ruleOf(body)
  const first = rule.decided?.(rows, body as never) ?? null
  if (first !== null) return { ok: true, value: first }
  const kept = rows.results.get(id) as CommandResult | null
  if (kept === null || 'ok' in kept) return kept
  const value = rule.restore?.(rows, kept, body as never) ?? null
  return value === null ? null : { ok: true, value }
}

export function commandChecks(rows: ShopTables): CommandChecks {
  return {
    refusal: (command) => {
      const parsed = parseCommand(command)
      if ('reason' in parsed) return new Fault('invalid-request', parsed.reason)
      const { level } = ruleOf(command.body)
      if (level === 1 || lowestLevel(rows.members.all()) >= level) return null
      return new Fault('conflict', `not every member's program understands ${command.body.kind} yet`)
    },
    firstResult: (command) => firstResult(rows, command),
  }
}
