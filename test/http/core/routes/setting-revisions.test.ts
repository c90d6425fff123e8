/** The settings that have a `revision` in their JSON take it from the body or from If-Match. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'

/** Each resource, with a function that returns another value for each number. */
const resources: [path: string, toValue: (number: number) => object][] = [
  ['/api/admin/synonyms', (number) => ({ groups: [['rug', `carpet${number}`]] })],
  ['/api/admin/pages', (number) => ({ pages: [{ name: 'imprint', title: `Imprint ${number}`, text: '' }] })],
  ['/api/admin/legal', (number) => ({ pages: {}, withdrawalFunction: 'on', withdrawalDays: 20 + number })],
  ['/api/admin/mail/settings', (number) => ({ senderAddress: `${number}@a.example`, merchantAddress: null })],
]

test.each(resources)(
  'a PUT to %s must name the current revision in If-Match or in the body',
  async (path, toValue) => {
    const { app } = await startShop()
    const read = () => fetchFrom(app, path, { headers: asAdmin })
    let count = 0
    const put = (ifMatch: string | null, revision?: number) => {
      const headers = ifMatch === null ? asAdmin : { ...asAdmin, 'if-match': ifMatch }
      return fetchFrom(app, path, { method: 'PUT', headers, json: { ...toValue((count += 1)), revision } })
    }
    expect((await read()).headers.get('etag')).toBe('"0"')

    let current = 0
    const accepted = [
      () => put(`"${current}"`),
      () => put(null, current),
      () => put(`"${current}"`, current),
      () => put('*', current),
      () => put('*'),
      // As proxies mark the ETag of a response that they have compressed.
      () => put(`W/"${current}"`),
      () => put(`"${current}-gzip"`),
    ]
    for (const request of accepted) {
      const written = await request()
      expect(written.json['revision']).toBeGreaterThan(current)
      current = Number(written.json['revision'])
      for (const { json, headers } of [written, await read()]) {
        expect(json).toMatchObject({ ...toValue(count), revision: current })
        expect(headers.get('etag')).toBe(`"${current}"`)
      }
    }

    const stored = (await read()).json
    const stale = current - 1
    const refused: Parameters<typeof put>[] = [
      [`"${stale}"`],
      [null, stale],
      [`"${stale}"`, current],
      [`"${current}"`, stale],
      ['*', stale],
      [`W/"${stale}"`],
      [`"${stale}-gzip"`],
      [`${current}`],
      ['""', current],
    ]
    for (const request of refused) {
      expect((await put(...request)).json['type'], JSON.stringify(request)).toBe(
        '/problems/precondition-failed',
      )
    }
    expect((await put(null)).json).toMatchObject({ status: 400, errors: [{ path: 'revision' }] })
    expect((await read()).json).toEqual(stored)

    const retry = { method: 'PUT', headers: { ...asAdmin, 'if-match': `"${stale}"` } }
    expect((await fetchFrom(app, path, { ...retry, json: toValue(accepted.length) })).json).toEqual(stored)
  },
)

test('concurrent writes with If-Match: * all succeed', async () => {
  const { app } = await startShop()
  const headers = { ...asAdmin, 'if-match': '*' }
  const put = (word: string) =>
    fetchFrom(app, '/api/admin/synonyms', { method: 'PUT', headers, json: { groups: [['rug', word]] } })
  const responses = await Promise.all(['mat', 'carpet', 'kilim'].map(put))
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200])
})
