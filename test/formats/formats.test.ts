/**
 * Golden tests of the wire, log and disk formats. A rename must never change these files. After an intended
 * change, run `npm run vitest -- test/formats --update`. `frozen.test.ts` then checks the change against the
 * releases.
 */

import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { CartDocument, requestKey, writerId } from '#crdt/cart.ts'
import { decodeFrame } from '#crdt/encoding.ts'
import { mapNames } from '#crdt/operations.ts'
import { checkUpdate } from '#crdt/updates.ts'
import { editRecords, entrySchema as translationSchema } from '#features/languages/dictionary.ts'
import { skippedSetting } from '#features/setup/checklist.ts'
import { recoveryCodesSetting } from '#features/setup/recovery.ts'
import { sampleSetting } from '#features/setup/sample.ts'
import { snippetRecords } from '#features/snippets/schemas.ts'
import { SessionTokens } from '#http/core/auth/tokens.ts'
import { OrderLinks } from '#http/shop/orders/order-links.ts'
import { commandResultSchema } from '#node/core/log/outcome.ts'
import { VoterReads } from '#node/core/log/reads.ts'
import { logSchema } from '#node/core/log/schema.ts'
import { wireErrorSchema, relayFrameSchema } from '#node/core/network/frames.ts'
import { fencingRecordSchema, helloSchema, proofSchema } from '#node/core/network/handshake.ts'
import { raftMessageSchema } from '#node/core/network/raft-messages.ts'
import { entryDataSchema } from '#node/core/state/entry.ts'
import { cartListItemSchema } from '#node/ops/backup/bucket/cart-chunks.ts'
import { createKey, formatFencingPrefix, formatImageStem, formatStem } from '#node/ops/backup/bucket/keys.ts'
import { entrySchema, erasureSchema } from '#node/ops/backup/bucket/objects.ts'
import { summarySchema } from '#node/ops/backup/file.ts'
import { cartCopySchema } from '#node/ops/backup/messages.ts'
import { subscriptions } from '#node/ops/extensions/channel.ts'
import { joinTokenRecords } from '#node/ops/join-tokens/join-tokens.ts'
import { vendorRecords } from '#node/shop/catalog/vendors.ts'
import { collectionRecords } from '#node/shop/collections/collection.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import { entrySchema as orderEntrySchema } from '#node/shop/orders/ledger/entry.ts'
import { orderRecordSchema } from '#node/shop/orders/order.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { apiKeyRecords, apiKeyUseRecords } from '#node/shop/staff/api-key.ts'
import { staffSetting, personRecords } from '#node/shop/staff/person.ts'
import { sessionRecords } from '#node/shop/staff/sessions.ts'
import { webhookRecords } from '#node/shop/webhooks/webhook.ts'
import { BackupKey } from '#server/backup/backup-key.ts'
import { formatRecoveryFile } from '#server/backup/recovery-file.ts'
import { application } from '#server/modules.ts'
import { Keyring, keyLabels } from '#server/secrets/keyring.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { intent, orderId, otherUser, user, variantId } from '#test/fixtures/stores.ts'
import { listProductFiles, root } from '#test/repository/sources.ts'
import type { ClusterId } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { formatGolden, parseGolden } from './golden-file.ts'

const limitKeywords = /^(m(in|ax)(imum|Length|Items)|exclusiveM(in|ax)imum|pattern|format)$/

/**
 * Returns the JSON Schema of the accepted input, without the descriptions. What `parseStored` reads has no
 * limits.
 */
function toJsonSchema(schema: z.ZodType, { isStored = false } = {}): unknown {
  const { $schema: _, ...jsonSchema } = z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema: part }) => {
      // Below feature level 5, every order is sent with the old shape of entries. `queries.txt` has the other once.
      if (zodSchema === orderRecordSchema.shape.history && part.anyOf) {
        Object.assign(part, part.anyOf[1])
        delete part.anyOf
      }
      delete part.description
      if (part.maximum === Number.MAX_SAFE_INTEGER) delete part.maximum
      if (isStored) for (const key of Object.keys(part)) if (limitKeywords.test(key)) delete part[key]
    },
  })
  return jsonSchema
}

/** Compares the entries with `golden/NAME.txt`. */
async function expectGolden(name: string, entries: readonly (readonly [string, unknown])[]): Promise<void> {
  const text = formatGolden(entries)
  // `frozen.test.ts` relies on reading each entry back.
  expect(new Set(parseGolden(text).keys())).toEqual(new Set(entries.map(([key]) => key)))
  await expect(text).toMatchFileSnapshot(`golden/${name}.txt`)
}

function toEntries(schemas: Readonly<Record<string, z.ZodType>>): [string, unknown][] {
  return Object.entries(schemas).map(([name, schema]) => [name, toJsonSchema(schema)])
}

const sources = listProductFiles().map((path) => ({ path, source: readFileSync(join(root, path), 'utf8') }))

/** Returns the first group of each match in the product's files, sorted. */
function findNames(pattern: RegExp): string[] {
  return sources.flatMap(({ source }) => [...source.matchAll(pattern)].map(([, name]) => name!)).sort()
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
  for (const { path, source } of sources) {
    if (!/\bSetting<.*> =/.test(source)) continue
    expect(source, `${path} must export its settings`).not.toMatch(/^const \w+: Setting</m)
    for (const value of Object.values((await import(join(root, path))) as Record<string, Setting<unknown>>))
      if (value.schema instanceof z.ZodType && 'initial' in value) settings.add(value)
  }
  return [...settings]
}

describe('the wire, log and disk formats', () => {
  it('the requests and responses of all RPCs match their golden file', async () => {
    const entries = Object.entries(application.rpcs).flatMap(([kind, { request, response }]) =>
      toEntries({ [`${kind} request`]: request, [`${kind} response`]: response }),
    )
    await expectGolden('rpcs', entries)
  })

  it('the gossip messages match their golden file', async () => {
    await expectGolden(
      'topics',
      Object.values(application.topics).map(({ name, message }) => [name, toJsonSchema(message)]),
    )
  })

  it('the frames that peers exchange match their golden file', async () => {
    const frames = {
      proof: proofSchema,
      hello: helloSchema,
      error: wireErrorSchema,
      relay: relayFrameSchema,
      raft: raftMessageSchema,
    }
    await expectGolden('frames', toEntries(frames))
  })

  it('the commands of the log, with their feature levels, match their golden file', async () => {
    const bodies = [...application.commands.byKind].map(
      ([kind, { level, body }]) => [kind, { level, body: toJsonSchema(body) }] as const,
    )
    const shared = toEntries({ '(entry)': entryDataSchema, '(result)': commandResultSchema })
    await expectGolden('commands', [...shared, ...bodies])
  })

  it('the results of commands match their golden file', async () => {
    const entries = [...application.commands.byKind].flatMap(([kind, { result }]) =>
      result === undefined ? [] : [[kind, toJsonSchema(result, { isStored: true })] as const],
    )
    await expectGolden('results', entries)
  })

  it('the queries, with their feature levels, match their golden file', async () => {
    const handle = vi.spyOn(VoterReads.prototype, 'handle')
    onTestFinished(() => handle.mockRestore())
    await startCluster({ nodes: 1 })
    const queries = new Map(handle.mock.calls.map(([query]) => [query.kind, query]))
    expect([...queries.keys()].sort()).toEqual(findNames(/(?<![.\w])query\('([\w-]+)'/g))
    const entries = [...queries].flatMap(([kind, { level, request, response }]): [string, unknown][] => [
      [`${kind} request`, { level, body: toJsonSchema(request) }],
      [`${kind} response`, toJsonSchema(response, { isStored: true })],
    ])
    await expectGolden('queries', [
      ...entries,
      ['(order entry)', toJsonSchema(orderEntrySchema, { isStored: true })],
    ])
  })

  it('cart documents, with their bytes and hashes, match their golden file', async () => {
    const cart = CartDocument.create({ clientId: 1, documentId: '0123456789abcdef' })
    const writer = writerId(user, 'first start', 0)
    const lamp = variantId('lamp')
    const desk = variantId('desk')
    const add = { kind: 'add', variant: lamp, quantity: 2, metadata: { wrap: 'red' } } as const
    cart.edit(add, writer, requestKey(user, 'key', add))
    const { tags, dots } = cart.checkout()
    const terms = { total: 2_490, shippingMethod: 'Post', discountCode: 'TEN', availabilityIndex: 7 }
    const details = { contact: { name: 'Ada', country: 'US' }, note: 'Ring twice.', metadata: { crm: '1' } }
    cart.addIntent(intent({ tags, dots, terms, lineMetadata: [add.metadata], ...details }))
    cart.recordOutcome(orderId(1), { status: 'placed', tags })
    const set = { kind: 'set', variant: desk, quantity: 3 } as const
    cart.edit(set, writer, requestKey(user, 'other key', set))
    cart.edit({ kind: 'remove', variant: desk }, writer)
    cart.edit({ kind: 'add', variant: lamp, quantity: 1 }, writer)
    cart.setForwardedTo(otherUser)
    const compacted = cart.compact({ clientId: 2, documentId: 'fedcba9876543210', hour: 490_000 })
    const documents = Object.entries({ edited: cart, compacted })
    const operations = documents.flatMap(
      ([, one]) => checkUpdate(decodeFrame(one.encode()).update).operations,
    )
    expect(new Set(operations.map(({ map }) => map))).toEqual(new Set(mapNames))
    await expectGolden(
      'carts',
      documents.map(([name, one]) => [
        name,
        { hash: one.contentHash(), bytes: Buffer.from(one.encode()).toString('base64') },
      ]),
    )
  })

  it('the derived keys and the tokens that stay valid across an upgrade match their golden file', async () => {
    const keyring = new Keyring(`test:${Buffer.alloc(32, 'made up').toString('base64')}`)
    const links = new OrderLinks(keyring, 'https://shop.test', () => 0)
    const order = { id: orderId(1), emailChangeIndex: 7 }
    const sessions = new SessionTokens(
      keyring,
      () => 0,
      () => 'cluster',
      () => null,
    )
    const { token, claims } = sessions.issue(user, 7)
    const tokens = {
      session: token,
      order: links.sign('order', order),
      payment: links.sign('payment', order),
    }
    const payloads = Object.entries(tokens).map(([name, text]) => {
      const [version, payload = ''] = text.split('.')
      const json = Buffer.from(payload, 'base64url').toString().replace(claims.id, 'random')
      const own = JSON.parse(json) as { e: unknown }
      // A token may get another lifetime, and more claims, as a schema may get more `properties`.
      return [`token ${name}`, { version, properties: { ...own, e: typeof own.e } }] as const
    })
    const keys = keyLabels.map((label) => [`key ${label}`, { signs: keyring.sign(label, 'text') }] as const)
    await expectGolden('tokens', [...keys, ...payloads])
  })

  it('the settings and the records that are stored in backups match their golden file', async () => {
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
      editRecords,
      joinTokenRecords,
      pageRecords,
      personRecords,
      sessionRecords,
      snippetRecords,
      subscriptions,
      vendorRecords,
      webhookRecords,
    ]
    expect(kinds.map(({ kind }) => kind).sort()).toEqual(findNames(/defineRecords\(\{\s*name: '([\w-]+)'/g))
    await expectGolden(
      'records',
      // Each language's dictionary is a kind of its own, and all have the same schema.
      [...kinds, { kind: 'translations-LOCALE', schema: translationSchema }].map(({ kind, schema }) => [
        kind,
        toJsonSchema(schema),
      ]),
    )
    await expectGolden(
      'settings',
      settings.map(({ name, schema, isDivisible }) => [
        isDivisible ? `${name} (divisible)` : name,
        toJsonSchema(schema),
      ]),
    )
  })

  it('backup files, the objects in a backup bucket, and the recovery file match their golden file', async () => {
    const schemas = toEntries({
      summary: summarySchema,
      cart: cartCopySchema,
      'cart list': cartListItemSchema,
      entry: entrySchema,
      erasure: erasureSchema,
      fencing: fencingRecordSchema,
    })
    const id = { origin: 'a'.repeat(32) as ClusterId, cluster: 'b'.repeat(32) as ClusterId }
    const upload = { index: 1, atMs: 2, upload: 3 }
    const range = { from: 1, through: 2 }
    const stems = {
      full: formatStem(id, 'full', { ...upload, parts: 4, changedIndex: 5, changedAtMs: 6, erasedIndex: 7 }),
      part: formatStem(id, 'part', { ...upload, number: 4 }),
      log: formatStem(id, 'log', { ...range, atMs: 3, lastCrc: 4 }),
      carts: formatStem(id, 'carts', { ...upload, number: 4, changedIndex: 5 }),
      erased: formatStem(id, 'erased', range),
      image: formatImageStem(id.origin, 'c'.repeat(32) as ImageName),
      fencing: formatFencingPrefix(id.origin) + id.cluster,
    }
    const random = { next: () => 0, bytes: (length: number) => new Uint8Array(length) }
    const keys = Object.entries(stems).map(
      ([kind, stem]) => [`key ${kind}`, { key: createKey(stem, Buffer.from('content'), random) }] as const,
    )
    const identity = `AGE-SECRET-KEY-1${'Q'.repeat(58)}`
    const settings = { SOUK_BACKUP_KEY_FILE: identity, SOUK_BACKUP_TO: 's3://shop', SOUK_LOG_LEVEL: 'info' }
    const lines = formatRecoveryFile(settings).match(/^# (Souk recovery file|SOUK_.*|Code: .*)/gm)
    const recovery = ['recovery file', { keyId: new BackupKey(identity).id, lines }] as const
    await expectGolden('backup', [...schemas, ...keys, recovery])
  })

  it('the released migrations, apart from comments and white space, match their golden file', async () => {
    const entries = [logSchema, application.layout.schemas.shop, application.layout.schemas.local].flatMap(
      ({ title, applicationId, migrations }) =>
        Object.entries(migrations).flatMap(([module, steps]) =>
          steps.map((step, index) => {
            const sql = typeof step === 'string' ? step : step.additive
            const digest = hash('sha256', sql.replaceAll(/--.*/g, '').replaceAll(/\s+/g, ' ').trim())
            const isAdditive = index === 0 || typeof step !== 'string'
            const level = typeof step === 'string' ? undefined : step.level
            return [`${title} ${module} ${index + 1}`, { applicationId, isAdditive, digest, level }] as const
          }),
        ),
    )
    await expectGolden('migrations', entries)
  })

  it('shop.db gets no new migration that is not additive', () => {
    // A node migrates at whichever entry it has reached. Any other migration would make the voters differ,
    // and the entries in a bucket unreadable. So this number never grows.
    const steps = Object.values(application.layout.schemas.shop.migrations).flat()
    expect(steps.filter((step) => typeof step === 'string').length).toBe(29)
  })
})
