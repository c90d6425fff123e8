/** Every input boundary rejects text with a lone surrogate or NUL, which a database or client would alter. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { proposeRpc } from '#node/core/log/messages.ts'
import { errorToWire, wireErrorSchema } from '#node/core/network/frames.ts'
import { raftMessageSchema } from '#node/core/network/raft-messages.ts'
import { accountRecordSchema } from '#node/shop/accounts/account.ts'
import { importJobsRpc } from '#node/shop/catalog/messages.ts'
import { productFieldsSchema } from '#node/shop/catalog/product.ts'
import { variantTitle } from '#node/shop/catalog/variant.ts'
import { orderIntentSchema } from '#node/shop/orders/placing/intent.ts'
import { application } from '#server/modules.ts'
import { asAdmin, fetchFrom, shirt, startShop } from '#test/fixtures/shop.ts'
import { fields, intent, replace, user } from '#test/fixtures/stores.ts'
import { isSimulated, listProductFiles, root } from '#test/repository/sources.ts'
import { SoukError } from '#util/errors.ts'

const noTexts = ['a\ud800b', '\udc00', 'a\0b']

describe.each(noTexts)('the malformed text %j is rejected', (bad) => {
  test('in commands', () => {
    const contact = { name: bad }
    const account = { id: user, email: `${bad}@b.org`, passwordHash: '', createdAt: '' }
    const body = { kind: 'catalog.write', by: bad, changes: [replace('lamp')] }
    const optioned = { ...fields('Lamp').variants[0], options: { [bad]: 'x' } }
    for (const patch of [{ title: bad }, { description: bad }, { tags: [bad] }, { variants: [optioned] }])
      expect(productFieldsSchema.safeParse({ ...fields('Lamp'), ...patch }).success).toBe(false)
    expect(productFieldsSchema.safeParse(fields('Lamp 😀')).success).toBe(true)
    expect(orderIntentSchema.safeParse(intent({ contact })).success).toBe(false)
    expect(orderIntentSchema.safeParse(intent({ note: bad })).success).toBe(false)
    expect(orderIntentSchema.safeParse(intent({ tags: [bad as never] })).success).toBe(false)
    expect(accountRecordSchema.safeParse(account).success).toBe(false)
    expect(() => application.commands.parseBody(body)).toThrow('body.by')
    expect(application.commands.parseBody({ ...body, by: 'x' })).toHaveProperty('by')
  })

  test('in peer messages', () => {
    expect(importJobsRpc.request.safeParse({ id: bad }).success).toBe(false)
    expect(proposeRpc.request.safeParse({ id: 'x', timeoutMs: 1, body: { kind: bad } }).success).toBe(false)
    const entries = [{ index: 1, term: 1, kind: 'command', data: bad }]
    const append = {
      kind: 'append',
      term: 1,
      previousIndex: 0,
      previousTerm: 0,
      entries,
      commitIndex: 0,
      round: 0,
    }
    expect(raftMessageSchema.safeParse(append).success).toBe(false)
  })

  test('over HTTP, in JSON and in forms', async () => {
    const { app } = await startShop()
    const json = { ...shirt, tags: [bad] }
    const options = { method: 'PUT', headers: asAdmin, json }
    expect((await fetchFrom(app, '/api/admin/products/shirt', options)).status).toBe(400)
    // A form cannot carry a lone surrogate: its invalid UTF-8 is decoded as replacement characters.
    const body = `email=a%00b%40c.org&password=12345678`
    const form = { method: 'POST', body, type: 'application/x-www-form-urlencoded' }
    expect((await fetchFrom(app, '/login', form)).status).toBe(400)
  })
})

test('truncating or quoting a text never produces malformed Unicode', () => {
  // The title's 500th code unit is the first half of a surrogate pair.
  const options = { Size: 'a'.repeat(255), Colour: `${'b'.repeat(241)}😀` }
  expect(variantTitle(options)).toBe(`${options.Size} / ${'b'.repeat(241)}`)
  for (const message of [`${'a'.repeat(1_999)}😀`, `not valid: a\0b`])
    expect(wireErrorSchema.safeParse(errorToWire(new SoukError('invalid-request', message))).success).toBe(
      true,
    )
})

test('every schema in node/ uses `text()`, which rejects malformed strings, instead of `z.string()`', () => {
  // The file util/id-schemas.ts defines `text()`. The cart document has schemas of its own.
  const files = listProductFiles().filter(
    (path) => isSimulated(path) && !/^(util\/id-schemas\.ts|crdt\/)/.test(path),
  )
  expect(files).toContain('node/core/log/commands.ts')
  const found = files.filter((path) => /\bz\s*\.string\(/.test(readFileSync(join(root, path), 'utf8')))
  expect(found).toEqual([])
})
