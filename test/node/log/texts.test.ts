/** No door takes a text that a database or a client would change: with a lone surrogate or a NUL. */
import { requests } from '../../../node/messages.ts'
import { raftMessageSchema } from '../../../node/network/raft-messages.ts'
import { parseCommand } from '../../../node/state/commands.ts'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { accountRecordSchema } from '../../../node/accounts/account.ts'
import { orderIntentSchema } from '../../../node/orders/order.ts'
import { productFieldsSchema } from '../../../node/catalog/product.ts'
import { Fault } from '../../../node/kit/faults.ts'
import { faultToWire, peerFaultSchema } from '../../../node/network/frames.ts'
import { imageUrl } from '../../../http/page/picture.ts'
import { variantTitle } from '../../../http/office/products/documents.ts'
import { asAdmin, ask, shirt, startShop } from '../../worlds/shop.ts'
import { repositoryFiles, root } from '../../repository/sources.ts'
import { fields, intent, replace, user } from '../../worlds/store-world.ts'

const noTexts = ['a\ud800b', '\udc00', 'a\0b']

describe.each(noTexts)('%j is refused', (bad) => {
  test('in commands', () => {
    const contact = { name: bad }
    const account = { id: user, email: `${bad}@b.org`, passwordHash: '', createdAt: '' }
    const body = { kind: 'catalog.change', by: bad, changes: [replace('lamp')] }
    const command = { v: 1, id: 'x', atMs: 1, logTimeMs: 1, body }
    const optioned = { ...fields('Lamp').variants[0], options: { [bad]: 'x' } }
    for (const patch of [{ title: bad }, { description: bad }, { tags: [bad] }, { variants: [optioned] }])
      expect(productFieldsSchema.safeParse({ ...fields('Lamp'), ...patch }).success).toBe(false)
    expect(productFieldsSchema.safeParse(fields('Lamp 😀')).success).toBe(true)
    expect(orderIntentSchema.safeParse(intent({ contact })).success).toBe(false)
    expect(orderIntentSchema.safeParse(intent({ note: bad })).success).toBe(false)
    expect(orderIntentSchema.safeParse(intent({ tags: [bad as never] })).success).toBe(false)
    expect(accountRecordSchema.safeParse(account).success).toBe(false)
    expect(parseCommand(command)).toMatchObject({ reason: expect.stringContaining('body.by') })
    expect(parseCommand({ ...command, body: { ...body, by: 'x' } })).toHaveProperty('command')
  })

  test('in messages of peers', () => {
    expect(requests.imports.asked.safeParse({ id: bad }).success).toBe(false)
    expect(requests.propose.asked.safeParse({ id: 'x', timeoutMs: 1, body: { kind: bad } }).success).toBe(
      false,
    )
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

  test('by HTTP, in documents and forms', async () => {
    const { door } = await startShop()
    const json = { ...shirt, tags: [bad] }
    const options = { method: 'PUT', headers: asAdmin, json }
    expect((await ask(door, '/api/admin/products/shirt', options)).status).toBe(400)
    // A form can't say a lone surrogate: its bytes are no UTF-8, and become other characters.
    const body = `email=a%00b%40c.org&password=12345678`
    const form = { method: 'POST', body, type: 'application/x-www-form-urlencoded' }
    expect((await ask(door, '/log-on', form)).status).toBe(400)
  })
})

test('what is cut or quoted stays a text', () => {
  // The five hundredth character of the name is the first half of the last one.
  const options = { Size: 'a'.repeat(255), Colour: `${'b'.repeat(241)}😀` }
  expect(variantTitle(options)).toBe(`${options.Size} / ${'b'.repeat(241)}`)
  expect(imageUrl(null, `${'a'.repeat(59)}😀`)).toContain('/drawings/')
  for (const message of [`${'a'.repeat(1_999)}😀`, `not valid: a\0b`])
    expect(peerFaultSchema.safeParse(faultToWire(new Fault('invalid-request', message))).success).toBe(true)
})

test('every schema of node/ uses `text()`', () => {
  // Those that define it, and the command line, which the operating system ends at a NUL.
  const others = /^node\/(kit\/id-schemas\.ts|process\/)/
  const files = repositoryFiles().filter((path) => /^node\/.*\.ts$/.test(path) && !others.test(path))
  expect(files).toContain('node/log/commands.ts')
  const found = files.filter((path) => /\bz\s*\.string\(/.test(readFileSync(join(root, path), 'utf8')))
  expect(found).toEqual([])
})
