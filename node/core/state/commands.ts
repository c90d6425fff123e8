/** The registry of all command kinds, with parsing and deduplication. */
import type { z } from 'zod'
import { accountCommands } from '../../shop/accounts/commands.ts'
import { catalogCommands } from '../../shop/catalog/commands.ts'
import { clusterCommands } from '../cluster/commands.ts'
import { erasureCommands } from '../../shop/erasure/commands.ts'
import { feedCommands } from '../../shop/events/commands.ts'
import { SoukError } from '../../util/errors.ts'
import { compiled } from '../../util/id-schemas.ts'
import { isRandomCommandId } from '../../util/ids.ts'
import { envelopeSchema, commonFeatureLevel } from '../log/commands.ts'
import type {
  Command,
  CommandBody,
  CommandChecks,
  CommandKind,
  CommandRule,
  CommandRules,
} from '../log/commands.ts'
import type { CommandResult } from '../log/outcome.ts'
import { orderCommands } from '../../shop/orders/commands.ts'
import { settingCommands } from '../../shop/settings/commands.ts'
import { webhookCommands } from '../../shop/webhooks/commands.ts'
import type { ShopTables } from './shop-tables.ts'
import { stateCommands } from './state-digest.ts'

export const rules: CommandRules<CommandKind, ShopTables> = {
  ...clusterCommands,
  ...settingCommands,
  ...catalogCommands,
  ...accountCommands,
  ...orderCommands,
  ...erasureCommands,
  ...feedCommands,
  ...webhookCommands,
  ...stateCommands,
}

/** Returns whether this release knows the command kind. */
export function isKnownKind(kind: string): kind is CommandKind {
  return Object.hasOwn(rules, kind)
}

/** Returns the definition (schema, feature level, apply function) of a command's kind. */
export function getCommandRule({ kind }: CommandBody): CommandRule<CommandKind, ShopTables> {
  return rules[kind] as unknown as CommandRule<CommandKind, ShopTables>
}

type ParseResult = { readonly command: Command } | { readonly reason: string }

function describeIssue({ issues: [issue] }: z.ZodError, prefix: string): string {
  return `not a valid command: ${[prefix, ...(issue?.path ?? [])].filter((part) => part !== '').join('.')}: ${issue?.message}`
}

/** Validates a command's envelope and body. Returns the command, or the reason why it is invalid. */
export function parseCommand(raw: unknown): ParseResult {
  const envelope = compiled(envelopeSchema).safeParse(raw)
  if (!envelope.success) return { reason: describeIssue(envelope.error, '') }
  const { body } = raw as { body?: { kind?: unknown } }
  const kind = body?.kind
  if (typeof kind !== 'string' || !isKnownKind(kind))
    return { reason: 'not a valid command: body.kind: unknown' }
  const parsed = compiled(rules[kind].body).safeParse(body)
  if (!parsed.success) return { reason: describeIssue(parsed.error, 'body') }
  return { command: { ...envelope.data, body: { kind, ...parsed.data } as CommandBody } }
}

/** Returns whether the command's result is stored for 24 hours, for client retries with an idempotency key. */
export function isRetainedForDay({ id, body }: Pick<Command, 'id' | 'body'>): boolean {
  return !isRandomCommandId(id) && getCommandRule(body).isRepeatableForDay === true
}

/** Returns what to store for deduplication, or null if the command's own rows are enough to recognize a retry. */
export function toStoredResult(body: CommandBody, result: CommandResult): object | null {
  if (!result.ok) return result
  const rule = getCommandRule(body)
  return rule.decided === undefined ? (rule.keep?.(result.value) ?? result) : null
}

/** Returns the result of the command's first execution, or null if it is new or its result has expired. */
export function findStoredResult(
  rows: ShopTables,
  { id, body }: Pick<Command, 'id' | 'body'>,
): CommandResult | null {
  const rule = getCommandRule(body)
  const first = rule.decided?.(rows, body as never) ?? null
  if (first !== null) return { ok: true, value: first }
  const stored = rows.results.get(id) as CommandResult | null
  if (stored === null || 'ok' in stored) return stored
  const value = rule.restore?.(rows, stored, body as never) ?? null
  return value === null ? null : { ok: true, value }
}

/** Returns the checks that run before a command is proposed: schema, feature level and deduplication. */
export function commandChecks(rows: ShopTables): CommandChecks {
  return {
    refusal: (command) => {
      const parsed = parseCommand(command)
      if ('reason' in parsed) return new SoukError('invalid-request', parsed.reason)
      const { level } = getCommandRule(command.body)
      if (level === 1 || commonFeatureLevel(rows.members.all()) >= level) return null
      return new SoukError('conflict', `not every member's program understands ${command.body.kind} yet`)
    },
    storedResult: (command) => findStoredResult(rows, command),
  }
}
