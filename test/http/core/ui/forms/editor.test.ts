/** The life cycle of admin forms, on the form of a discount code. */

import { expect, test, vi } from 'vitest'
import { startShop, type TestResponse } from '#test/fixtures/shop.ts'
import { readFormFields, AdminClient } from '#test/http/admin-client.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'

const addPath = '/admin/discounts/new'
const path = '/admin/discounts/SPRING'
const readFields = ({ text }: TestResponse) => ({ ...readFormFields(text, 'settings-form'), type: 'percent' })

async function openForm() {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  await clerk.post(addPath, { code: 'SPRING', type: 'percent', percent: '5' })
  const readLimit = async () => (await app.node.discounts.get('SPRING'))?.usesMax
  return { app, clerk, readLimit, form: readFields(await clerk.get(path)) }
}

test('saving and deleting redirect to a confirmation, and a second deletion says that it changed nothing', async () => {
  const { clerk, form } = await openForm()
  const follow = async ({ headers }: TestResponse) => (await clerk.get(headers.get('location')!)).text
  expect(await follow(await clerk.post(path, form))).toMatch(/role="status">[\w ]+ saved\./)
  const current = readFields(await clerk.get(path))
  const remove = async () => await follow(await clerk.post(`${path}/delete`, current))
  expect(await remove()).toMatch(/role="status">[\w ]+ deleted\./)
  expect(await remove()).toContain('role="alert">Nothing was changed')
  expect((await clerk.get(path)).status).toBe(404)
})

test('a form with an outdated revision overwrites the record only after it has shown the conflict, even if its input was invalid at first', async () => {
  const { clerk, form, readLimit } = await openForm()
  await clerk.post(path, { ...form, usesMax: '1' })
  expect((await clerk.post(`${path}/delete`, form)).text).toContain('Someone else changed this discount')
  const invalid = await clerk.post(path, { ...form, usesMax: 'two' })
  expect(invalid.status).toBe(400)
  expect(readFields(invalid)).toEqual({ ...form, usesMax: 'two' })
  const stale = await clerk.post(path, { ...readFields(invalid), usesMax: '2' })
  expect(stale.status).toBe(412)
  expect(await readLimit()).toBe(1)
  await clerk.post(path, readFields(stale))
  expect(await readLimit()).toBe(2)
})

test('saving a record that somebody has deleted shows the input in the form for a new record', async () => {
  const { clerk, form, readLimit } = await openForm()
  await clerk.post(`${path}/delete`, form)
  const gone = await clerk.post(path, { ...form, usesMax: '2' })
  expect(gone.status).toBe(412)
  expect(await readLimit()).toBeUndefined()
  expect(gone.text).toContain(`action="${addPath}"`)
  await clerk.post(addPath, readFields(gone))
  expect(await readLimit()).toBe(2)
})

test.each([
  [invalidField('usesMax', 'too few'), 400, 'id="usesMax-error">Too few.'],
  [invalidField('code', 'it is reserved'), 400, 'role="alert">Not saved. It is reserved.'],
  [new SoukError('no-primary', 'an election'), 503, 'No changes were made'],
])(
  'a failed save shows the form again with the typed input and the reason (%s)',
  async (error, status, message) => {
    const { app, clerk, form } = await openForm()
    vi.spyOn(app.node.discounts, 'put').mockRejectedValue(error)
    const typed = { ...form, usesMax: '2' }
    const failed = await clerk.post(path, typed)
    expect(failed.status).toEqual(status)
    expect(readFields(failed)).toEqual(typed)
    expect(failed.text).toContain(message)
  },
)

test('a form submitted without a revision is rejected as a conflict', async () => {
  const { clerk, form } = await openForm()
  for (const target of [path, `${path}/delete`])
    expect((await clerk.post(target, { ...form, revision: '' })).status).toBe(412)
})
