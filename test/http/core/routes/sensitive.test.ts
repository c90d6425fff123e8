import { expect, onTestFinished, test } from 'vitest'
import { isFreed } from '#test/fixtures/garbage.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'

test('a timer that a staff request has started does not keep the request’s writes in memory', async () => {
  const { app } = await startShop()
  await setLanguages(app, { fr: false })
  const writes: WeakRef<object>[] = []
  const timers: NodeJS.Timeout[] = []
  onTestFinished(() => timers.forEach((timer) => clearTimeout(timer)))
  app.node.records.written.on((write) => {
    writes.push(new WeakRef(write))
    timers.push(setTimeout(() => undefined, 3_600_000))
  })
  const json = { items: [{ source: 'Red', translation: 'Rouge' }] }
  await fetchFrom(app, '/api/admin/languages/fr/texts', { method: 'PATCH', headers: asAdmin, json })
  await expect.poll(() => isFreed(writes[0]!), { timeout: 10_000 }).toBe(true)
})
