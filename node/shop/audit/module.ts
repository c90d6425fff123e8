import { z } from 'zod'
import type { Command } from '../../core/log/commands.ts'
import { formatInstant } from '../../core/log/outcome.ts'
import { command, defineModule, query, succeeded } from '../../core/module.ts'
import type { Core } from '../../core/wiring.ts'
import type { Actor } from '../../util/actor.ts'
import { text } from '../../util/id-schemas.ts'
import { writeCatalog } from '../catalog/commands.ts'
import { importCustomers } from '../customers/import.ts'
import { customersModule } from '../customers/module.ts'
import { erasureModule } from '../erasure/module.ts'
import { paymentsModule } from '../payments/module.ts'
import { importRedirects } from '../redirects/commands.ts'
import { redirectsModule } from '../redirects/module.ts'
import { staffOrdersModule } from '../staff-orders/module.ts'
import { importProducts } from '../stock/commands.ts'
import { AuditTable } from './audit-table.ts'
import { descriptions } from './describe.ts'
import { auditPageSchema, auditQuerySchema, type AuditPage, type AuditQuery } from './entry.ts'

/** A search ends after this many slices, so that a request takes at most a few seconds. */
const slicesMax = 200

const pageQuery = query('audit-log', { level: 1, request: auditQuerySchema, response: auditPageSchema })
const recordBody = z.object({ action: text().max(60), subject: text().max(200) })
/** Records an action that changes nothing else. The observer appends it, because only that knows the actor. */
const recordAction = command('audit.record', {
  level: 1,
  body: recordBody,
  // Otherwise the record of a backup would make that backup outdated.
  isHousekeeping: () => true,
  apply: () => succeeded(null),
})

/** Reads the audit log, and records actions that have no command of their own. */
class AuditService {
  readonly #log: Core['log']

  constructor({ log, stores }: Core<{ readonly audit: AuditTable }>) {
    this.#log = log
    log.handleQuery(pageQuery, (request) => stores.shop.audit.page(request))
  }

  /** Returns a page of entries, newest first. @throws `invalid-request` for a cursor of another list, `no-primary` */
  async list({ limit, cursor, ...filter }: AuditQuery): Promise<AuditPage> {
    const page: AuditPage = { items: [], next: cursor ?? null }
    for (let slice = 0; slice < slicesMax; slice += 1) {
      const request = { ...filter, limit: limit - page.items.length, cursor: page.next ?? undefined }
      const { items, next } = await this.#log.query(pageQuery, request)
      page.items.push(...items)
      page.next = next
      if (next === null || page.items.length === limit) break
    }
    return page
  }

  /** Records an action of the current request's staff member, such as an export. @throws `no-primary`, `outcome-unknown` */
  async record(action: string, subject = ''): Promise<void> {
    await this.#log.submit(recordAction, { action, subject })
  }
}

/** The commands of imports. The type makes sure that each names its author. */
const importCommands: readonly { readonly kind: string; readonly body: z.ZodType<{ by: string }> }[] = [
  writeCatalog,
  importProducts,
  importRedirects,
  importCustomers,
]
const importKinds = new Set(importCommands.map(({ kind }) => kind))

/** Returns who is behind a command. An import outlasts its request, so its commands name their author themselves. */
function findActor({ actor, body }: Command): Actor | undefined {
  if (!importKinds.has(body.kind)) return actor
  const { by: name } = body as typeof body & { by: string }
  return actor?.name === name ? actor : { kind: 'job', name }
}

/** The audit log. The log entry that makes a change also records it. */
export const auditModule = defineModule({
  name: 'audit',
  needs: [paymentsModule, erasureModule, staffOrdersModule, customersModule, redirectsModule],
  tables: { audit_log: 'voters' },
  migrations: { shop: ['CREATE TABLE audit_log (id INTEGER PRIMARY KEY, json TEXT NOT NULL);'] },
  rows: ({ connection }) => ({ audit: new AuditTable(connection) }),
  commands: [recordAction],
  observe(rows, applied) {
    const { atMs, body } = applied
    const actor = findActor(applied)
    if (actor === undefined) return null
    const describe =
      body.kind === recordAction.kind
        ? () => [{ ...recordBody.parse(body), changes: [] }]
        : descriptions.get(body.kind)?.(rows, body as never)
    return (result: unknown) => {
      for (const audited of describe?.(result) ?? [])
        rows.audit.append({ at: formatInstant(atMs), actor, ...audited })
    }
  },
  digest: null,
  create: (core) => ({ audit: new AuditService(core) }),
})
