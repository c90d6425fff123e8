import { z } from 'zod'
import type { Command } from '../../core/log/commands.ts'
import { formatInstant } from '../../core/log/outcome.ts'
import { command, defineModule, query, succeeded } from '../../core/module.ts'
import type { Core } from '../../core/wiring.ts'
import type { Actor } from '../../util/actor.ts'
import { fieldChangeSchema, type FieldChange } from '../../util/audit.ts'
import { text } from '../../util/id-schemas.ts'
import { AuditTable, pageSizeBytesMax } from './audit-table.ts'
import { auditPageSchema, auditQuerySchema, type AuditPage, type AuditQuery } from './entry.ts'

/** A search ends after this many slices, so that a request takes at most a few seconds. */
const slicesMax = 200

const pageQuery = query('audit-log', { level: 1, request: auditQuerySchema, response: auditPageSchema })
/** Records an action that changes nothing else. */
const recordAction = command('audit.record', {
  level: 1,
  body: z.object({
    action: text().max(60),
    subject: text().max(200),
    changes: z.array(fieldChangeSchema).max(10).optional(),
  }),
  // Otherwise the record of a backup would make that backup outdated.
  isHousekeeping: () => true,
  apply: () => succeeded(null),
  audit:
    (_rows, { action, subject, changes = [] }) =>
    () => [{ action, subject, changes }],
})

/** Reads the audit log, and records actions that have no command of their own. */
class AuditService {
  readonly #log: Core['log']

  constructor({ log, stores }: Core<{ readonly audit: AuditTable }>) {
    this.#log = log
    log.handleQuery(pageQuery, (request) => stores.shop.audit.page(request))
  }

  /**
   * Returns a page of entries, newest first.
   * @throws `invalid-request` for a cursor of another list, `no-primary`
   */
  async list({ limit, cursor, ...filter }: AuditQuery): Promise<AuditPage> {
    const page: AuditPage = { items: [], next: cursor ?? null }
    let length = 0
    for (let slice = 0; slice < slicesMax && length < pageSizeBytesMax; slice += 1) {
      const request = { ...filter, limit: limit - page.items.length, cursor: page.next ?? undefined }
      const { items, next } = await this.#log.query(pageQuery, request)
      page.items.push(...items)
      page.next = next
      length += JSON.stringify(items).length
      if (next === null || page.items.length === limit) break
    }
    return page
  }

  /**
   * Records an action of the current request's staff member, such as an export.
   * @throws `no-primary`, `outcome-unknown`
   */
  async record(action: string, subject = '', changes: FieldChange[] = []): Promise<void> {
    await this.#log.submit(recordAction, { action, subject, changes })
  }
}

/** Returns who is behind a command. An import outlasts its request, so its commands name their author. */
function findActor({ actor }: Command, author: string | undefined): Actor | undefined {
  return author === undefined || actor?.name === author ? actor : { kind: 'job', name: author }
}

/** The audit log. The log entry that makes a change also records it. */
export const auditModule = defineModule({
  name: 'audit',
  tables: { audit_log: 'voters' },
  migrations: { shop: ['CREATE TABLE audit_log (id INTEGER PRIMARY KEY, json TEXT NOT NULL);'] },
  rows: ({ connection }, { application: { commands } }) => ({
    audit: new AuditTable(connection),
    commandDefinitions: commands,
  }),
  commands: [recordAction],
  observe(rows, applied) {
    const body = applied.body as never
    const definition = rows.commandDefinitions.get(applied.body)
    const actor = findActor(applied, definition.author?.(body))
    const describe = actor && definition.audit?.(rows as never, body)
    if (actor === undefined || describe === undefined) return null
    return (result: unknown) => {
      for (const audited of describe(result))
        rows.audit.append({ at: formatInstant(applied.atMs), actor, ...audited })
    }
  },
  digest: null,
  create: (core) => ({ audit: new AuditService(core) }),
})
