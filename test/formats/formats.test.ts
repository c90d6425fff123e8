/**
 * Golden tests of the wire, log and disk formats. A rename must never change these files. After an intended
 * change, run `npm run vitest -- test/formats --update`. `frozen.test.ts` then checks the change against the
 * releases.
 */

import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { skippedSetting } from '../../http/shop/setup/checklist.ts'
import { recoveryCodesSetting } from '../../http/shop/setup/recovery.ts'
import { sampleSetting } from '../../http/shop/setup/sample.ts'
import { snippetRecords } from '../../http/shop/snippets/schemas.ts'
import { envelopeSchema } from '../../node/core/log/commands.ts'
import { commandResultSchema } from '../../node/core/log/outcome.ts'
import { logSchema } from '../../node/core/log/schema.ts'
import { wireErrorSchema, relayFrameSchema } from '../../node/core/network/frames.ts'
import { helloSchema, proofSchema } from '../../node/core/network/handshake.ts'
import { raftMessageSchema } from '../../node/core/network/raft-messages.ts'
import { application } from '../../node/modules.ts'
import { beaconSchema } from '../../node/ops/backup/beacons.ts'
import { summarySchema } from '../../node/ops/backup/file.ts'
import { joinTokenRecords } from '../../node/ops/join-tokens/join-tokens.ts'
import { collectionRecords } from '../../node/shop/collections/collection.ts'
import { pageRecords } from '../../node/shop/content/content-page.ts'
import type { Setting } from '../../node/shop/settings/setting.ts'
import { apiKeyRecords, apiKeyUseRecords } from '../../node/shop/staff/api-key.ts'
import { staffSetting, personRecords } from '../../node/shop/staff/person.ts'
import { webhookRecords } from '../../node/shop/webhooks/webhook.ts'
import { repositoryFiles, root } from '../repository/sources.ts'

/** Returns the JSON Schema of the accepted input, without the descriptions. */
function toJsonSchema(schema: z.ZodType): unknown {
  const { $schema: _, ...jsonSchema } = z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    override: ({ jsonSchema: part }) => {
      delete part.description
      if (part.maximum === Number.MAX_SAFE_INTEGER) delete part.maximum
    },
  })
  return jsonSchema
}

/** Sorts the keys of an object, because their order in a schema does not affect what it accepts. */
function sortKeys(key: string, value: unknown): unknown {
  if (key === 'required' && Array.isArray(value)) return (value as string[]).toSorted()
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** Compares the entries with `golden/NAME.txt`, which has one sorted line per entry. */
async function expectGolden(name: string, entries: readonly (readonly [string, unknown])[]): Promise<void> {
  const lines = entries.map(([key, value]) => `${key} ${JSON.stringify(value, sortKeys)}\n`)
  await expect(lines.toSorted().join('')).toMatchFileSnapshot(`golden/${name}.txt`)
}

function toEntries(schemas: Readonly<Record<string, z.ZodType>>): [string, unknown][] {
  return Object.entries(schemas).map(([name, schema]) => [name, toJsonSchema(schema)])
}

/**
 * Returns the settings that the product's files export.
 * @throws If a file keeps one to itself.
 */
async function findSettings(): Promise<Setting<unknown>[]> {
  // No other file imports these, and knip does not follow a computed import.
  const settings = new Set<Setting<unknown>>([
    recoveryCodesSetting,
    staffSetting,
    skippedSetting,
    sampleSetting,
  ])
  for (const path of repositoryFiles().filter((file) => /^(http|node)\/.*\.ts$/.test(file))) {
    const source = readFileSync(join(root, path), 'utf8')
    if (!/\bSetting<.*> =/.test(source)) continue
    expect(source, `${path} must export its settings`).not.toMatch(/^const \w+: Setting</m)
    for (const value of Object.values((await import(join(root, path))) as Record<string, Setting<unknown>>))
      if (value.schema instanceof z.ZodType && 'initial' in value) settings.add(value)
  }
  return [...settings]
}

describe('formats', () => {
  it('keeps the requests and responses of all RPCs', async () => {
    const entries = Object.entries(application.rpcs).flatMap(([kind, { request, response }]) =>
      toEntries({ [`${kind} request`]: request, [`${kind} response`]: response }),
    )
    await expectGolden('rpcs', entries)
  })

  it('keeps the gossip messages', async () => {
    await expectGolden(
      'topics',
      Object.values(application.topics).map(({ name, message }) => [name, toJsonSchema(message)]),
    )
  })

  it('keeps the frames', async () => {
    const frames = {
      proof: proofSchema,
      hello: helloSchema,
      error: wireErrorSchema,
      relay: relayFrameSchema,
      raft: raftMessageSchema,
    }
    await expectGolden('frames', toEntries(frames))
  })

  it('keeps the commands of the log, and their feature levels', async () => {
    const bodies = [...application.commands.byKind].map(
      ([kind, { level, body }]) => [kind, { level, body: toJsonSchema(body) }] as const,
    )
    const shared = toEntries({ '(envelope)': envelopeSchema, '(result)': commandResultSchema })
    await expectGolden('commands', [...shared, ...bodies])
  })

  it('keeps the settings, and the records that backups of releases have', async () => {
    const settings = await findSettings()
    // A release that rejects a newer one's field would use the setting's default.
    const strict = settings.filter(({ schema }) =>
      JSON.stringify(toJsonSchema(schema)).includes('"additionalProperties":false'),
    )
    expect(strict.filter(({ isDivisible }) => !isDivisible).map(({ name }) => name)).toEqual([])
    const kinds = [
      apiKeyRecords,
      apiKeyUseRecords,
      collectionRecords,
      joinTokenRecords,
      pageRecords,
      personRecords,
      snippetRecords,
      webhookRecords,
    ]
    await expectGolden(
      'records',
      kinds.map(({ kind, schema }) => [kind, toJsonSchema(schema)]),
    )
    await expectGolden(
      'settings',
      settings.map(({ name, schema, isDivisible }) => [
        isDivisible ? `${name} (divisible)` : name,
        toJsonSchema(schema),
      ]),
    )
  })

  it('keeps the files of a backup directory', async () => {
    await expectGolden('backup', toEntries({ summary: summarySchema, beacon: beaconSchema }))
  })

  it('keeps the released migrations, apart from comments and white space', async () => {
    const entries = [logSchema, application.layout.schemas.shop, application.layout.schemas.local].flatMap(
      ({ title, applicationId, migrations }) =>
        Object.entries(migrations).flatMap(([module, steps]) =>
          steps.map((step, index) => {
            const sql = typeof step === 'string' ? step : step.additive
            const digest = hash('sha256', sql.replaceAll(/--.*/g, '').replaceAll(/\s+/g, ' ').trim())
            const isAdditive = index === 0 || typeof step !== 'string'
            return [`${title} ${module} ${index + 1}`, { applicationId, isAdditive, digest }] as const
          }),
        ),
    )
    await expectGolden('migrations', entries)
  })
})
