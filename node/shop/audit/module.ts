import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import type { Command } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, defineModule, query, succeeded } from '#node/core/module.ts'
import type { Actor } from '#util/actor.ts'
import { fieldChangeSchema, type FieldChange } from '#util/audit.ts'
import { text } from '#util/id-schemas.ts'
import { auditReport } from './audit-report.ts'
import { AuditTable } from './audit-table.ts'
import { auditPageSchema, auditQuerySchema, type AuditPage, type AuditQuery } from './entry.ts'

type AuditRows = { readonly audit: AuditTable }

const pageQuery = query('audit-log', { level: 1, request: auditQuerySchema, response: auditPageSchema })
/** Adds an audit entry for an action that changes no shop data, such as an export. */
const recordAction = command('audit.record', {
  level: 1,
  body: z.object({
    action: text().max(60),
    subject: text().max(200),
    changes: z.array(fieldChangeSchema).max(10).optional(),
  }),
  // Mark the command as housekeeping, so that it does not make the latest backup count as outdated. Taking a
  // backup is itself audited with this command, so every backup would otherwise be outdated at once.
  isHousekeeping: () => true,
  apply: () => succeeded(null),
  audit:
    (_rows, { action, subject, changes = [] }) =>
    () => [{ action, subject, changes }],
})

/** Indexes the next range of audit entries for searching. */
const indexEntries = command('audit.index', {
  level: 1,
  body: z.object({}),
  // Indexing does not make a backup outdated, because a restored shop simply indexes the remaining entries
  // itself.
  isHousekeeping: () => true,
  // Store no result for deduplicating retries. Running the command twice is harmless: it only indexes the
  // next range, if one is due.
  derive: () => null,
  apply: ({ audit }: AuditRows) => {
    audit.addRange()
    return succeeded(null)
  },
})

/** Reads the audit log, and records actions that have no command of their own. */
function createAuditService(core: Core<AuditRows>) {
  const { log, reports, shop } = core
  log.handleQuery(pageQuery, (request) => reports.run(auditReport, request))

  return {
    start(): void {
      startBatchJob(core, {
        isDue: () => shop.audit.isRangeDue(),
        runBatch: () => log.submit(indexEntries, {}),
        failureMessage: 'failed to index the audit log; retrying',
      })
    },

    /**
     * Returns a page of entries, newest first.
     *
     * @throws `invalid-request` for a cursor of another list, `no-primary`, `overloaded`
     */
    list: (request: AuditQuery): Promise<AuditPage> => log.query(pageQuery, request, { isReport: true }),

    /**
     * Records an action of the current request's staff member, such as an export.
     * @throws `no-primary`, `outcome-unknown`
     */
    async record(action: string, subject = '', changes: FieldChange[] = []): Promise<void> {
      await log.submit(recordAction, { action, subject, changes })
    },
  }
}

/**
 * Returns who caused a command. An import keeps running after its HTTP request has ended, so its commands
 * name their author in the body, and are recorded as a job.
 */
function findActor({ actor }: Command, author: string | undefined): Actor | undefined {
  return author === undefined || actor?.name === author ? actor : { kind: 'job', name: author }
}

/** The audit log. Each change is recorded by the same log entry that makes the change. */
export const auditModule = defineModule({
  name: 'audit',
  tables: { audit_log: 'voters', audit_ranges: 'voters' },
  migrations: {
    shop: [
      'CREATE TABLE audit_log (id INTEGER PRIMARY KEY, json TEXT NOT NULL);',
      {
        additive: `CREATE TABLE audit_ranges (
          last_id INTEGER PRIMARY KEY, first_id INTEGER NOT NULL,
          earliest_at TEXT NOT NULL, latest_at TEXT NOT NULL, nouns TEXT NOT NULL, words TEXT
        );`,
      },
    ],
  },
  // When an audit entry is rewritten, drop the search index from that entry on, so that it is rebuilt. That
  // happens when a recovery renumbers the orders that the latest entries mention.
  triggers: [
    { after: 'UPDATE OF json ON audit_log', run: 'DELETE FROM audit_ranges WHERE last_id >= old.id' },
  ],
  rows: (database, { application: { commands } }) => ({
    audit: new AuditTable(database),
    commandDefinitions: commands,
  }),
  commands: [recordAction, indexEntries],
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
  create: (core) => ({ audit: createAuditService(core) }),
})
