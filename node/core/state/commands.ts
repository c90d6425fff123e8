import { clusterCommands } from '#node/core/cluster/commands.ts'
import {
  unsupported,
  type AnyCommand,
  type CommandBody,
  type CommandChecks,
  type Observer,
  type Proposal,
} from '#node/core/log/commands.ts'
import { toSenderCommandId } from '#node/core/log/deduplication.ts'
import { isTooOld, type ReleaseLevels } from '#node/core/log/feature-level.ts'
import type { CommandResult } from '#node/core/log/outcome.ts'
import type { LogRows } from '#node/core/log/rows.ts'
import { SoukError, assert, isStorageFailure } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { compiled } from '#util/id-schemas.ts'
import { isRandomCommandId } from '#util/ids.ts'
import { getIssueMessage, nested, withValues, type Message } from '#util/message.ts'
import { noPrimary } from '#util/timing.ts'

function invalidCommand(path: readonly PropertyKey[], reason: Message): SoukError {
  const values = { path: ['body', ...path].join('.'), reason: nested(reason) }
  return invalidRequest(withValues('not a valid command: {path}: {reason}', values))
}

/** All commands of an application, by kind. */
export class CommandTable {
  /**
   * The command definitions by kind. Their table types are erased, because `defineModule` has already checked
   * them.
   */
  readonly byKind = new Map<string, AnyCommand<LogRows>>()
  /** The release's feature level. The cluster's level can rise to it once every member has announced it. */
  readonly featureLevel: number
  readonly oldestFeatureLevel: number
  readonly observers: readonly Observer<LogRows>[]

  /** @throws InvariantError if two commands have the same kind, or one has a level above `featureLevel`. */
  constructor(
    commands: readonly AnyCommand[],
    { featureLevel, oldestFeatureLevel }: ReleaseLevels,
    observers: readonly Observer[],
  ) {
    for (const command of commands) {
      assert(!this.byKind.has(command.kind), `the command ${command.kind} is defined once`)
      assert(command.level <= featureLevel, `the application has the feature level of ${command.kind}`)
      this.byKind.set(command.kind, command as AnyCommand<LogRows>)
    }
    this.featureLevel = featureLevel
    this.oldestFeatureLevel = oldestFeatureLevel
    this.observers = observers as Observer<LogRows>[]
  }

  /** Returns the definition of a command that `parseBody` has accepted. */
  get({ kind }: CommandBody): AnyCommand<LogRows> {
    const definition = this.byKind.get(kind)
    assert(definition !== undefined, 'a parsed command has a known kind')
    return definition
  }

  /**
   * Validates the body of a command, and returns it without unknown fields.
   * @throws `invalid-request`
   */
  parseBody(body: unknown): CommandBody {
    const definition = this.byKind.get((body as CommandBody | null)?.kind ?? '')
    if (definition === undefined) throw invalidCommand(['kind'], 'unknown')
    const parsed = compiled(definition.body).safeParse(body)
    if (parsed.success) return { kind: definition.kind, ...parsed.data }
    const issue = parsed.error.issues[0]!
    throw invalidCommand(issue.path, getIssueMessage(issue))
  }

  /** Returns the result of the command's first execution, or null if it is new or its result has expired. */
  findStoredResult(rows: LogRows, command: Proposal): CommandResult | null {
    const { id, body } = command
    const definition = this.byKind.get(body.kind)
    const derived = definition?.derive?.(rows, body as never) ?? null
    if (derived !== null) return { ok: true, value: derived }
    const isForDay = definition?.isRepeatableForDay === true && !isRandomCommandId(id)
    const own = isForDay ? rows.results.get(toSenderCommandId(command)) : null
    const stored = (own ?? rows.results.get(id)) as CommandResult | null
    if (stored === null || 'ok' in stored) return stored
    const value = definition?.restore?.(rows, stored, body as never) ?? null
    return value === null ? null : { ok: true, value }
  }

  /** Returns the checks that run before a command is proposed: schema, feature level and deduplication. */
  checks(rows: LogRows): CommandChecks {
    return {
      parse: (body) => this.parseBody(body),
      refusal: (body) => {
        // Below the oldest level, the modules' rules would write rows that a member may be unable to read.
        // Their callers wait as they do during an election.
        if (isTooOld(rows.clusterLevel(), this) && !clusterCommands.some(({ kind }) => kind === body.kind))
          return noPrimary('the upgrade is not finalized yet')
        return rows.supports(this.get(body)) ? null : unsupported(body)
      },
      prepare: (body, clock) => this.get(body).prepare?.(rows, body as never, clock),
      storedResult: (command) => {
        try {
          return this.findStoredResult(rows, command)
        } catch (error) {
          if (isStorageFailure(error)) throw error
          // Treat the command as new. Running it starts with the same lookup, which then fails again and
          // reports the error.
          return null
        }
      },
    }
  }
}
