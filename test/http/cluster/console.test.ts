import { expect, test, vi } from 'vitest'
import { adminToken, ask, startShop } from '../../worlds/shop.ts'
import type { Answered, Door } from '../../worlds/shop.ts'
import { patienceMs } from '../../worlds/simulated-cluster.ts'

const browser = { accept: 'text/html' }
const form = 'application/x-www-form-urlencoded'

async function page(door: Door, path = '/cluster', cookie = ''): Promise<string> {
  return (await ask(door, path, { headers: { ...browser, cookie } })).text
}

/** The HTML of a member's card. */
function card(text: string, node: string): string {
  return text.split('<article').find((part) => part.includes(`data-member="${node}"`)) ?? ''
}

function chart(text: string, title: string): string {
  const figures = text.match(/<figure[^]*?<\/figure>/g) ?? []
  return figures.find((figure) => figure.includes(`aria-label="${title}, the last hour"`)) ?? ''
}

async function operator(door: Door): Promise<{
  cookie: string
  post: (path: string, body?: string) => Promise<Answered>
}> {
  const path = '/admin/log-on'
  const entered = await ask(door, path, { headers: browser, type: form, body: `token=${adminToken}` })
  const cookie = entered.headers.get('set-cookie')?.split(';')[0] ?? ''
  const headers = { ...browser, cookie }
  return { cookie, post: async (at, body = '') => await ask(door, at, { headers, type: form, body }) }
}

test('says what is wrong first, then at the node itself, with the remedy, and in the events', async () => {
  const { cluster, door } = await startShop({ nodes: 3 })
  const well = await page(door)
  expect(well).toMatch(/<h1>All is well\.<\/h1>/)
  expect(well).not.toContain('class="wrong"')
  cluster.host('n3').kill()
  await vi.waitFor(async () => {
    const text = await page(door)
    expect(text).toMatch(/<h1>n3 is dead\. Orders go on[^<]*<\/h1>/)
    expect(card(text, 'n3')).toMatch(/dead for [^]*class="wrong"[^]*Start n3\./)
    expect(card(text, 'n2')).not.toBe('')
    expect(card(text, 'n2')).not.toContain('class="wrong"')
    expect(text).toMatch(/<ol id="events"[^]*n3 was killed or crashed\./)
  }, patienceMs)
})

test('the charts draw the last hour of every member, and name the one that stands out', async () => {
  const { cluster, door } = await startShop({ nodes: 2 })
  const load = async (shown: RegExp): Promise<string> =>
    await vi.waitFor(async () => {
      const figure = chart(await page(door), 'Load')
      expect(figure).toMatch(shown)
      return figure
    }, patienceMs)
  // The scale is 40 high, and counts from the top.
  const peak = /<path class="worst" d="[^"]*[ML]\d+ 2(?![\d.])[^"]*">\s*<title>n2</
  cluster.host('n2').loadPercent = 95
  const busy = await load(/<strong>95<small> %[^]* at n2</)
  expect(busy).toContain('class="chart bad"')
  expect(busy).toMatch(peak)
  expect(busy).toMatch(/<path class="" d="M[^"]+">\s*<title>n1</)
  cluster.host('n2').loadPercent = 60
  const calm = await load(/<strong>60<small> %/)
  expect(calm).not.toContain('class="chart bad"')
  expect(calm).toMatch(peak)
})

test('an operator makes another member the primary, after a confirmation', async () => {
  const { cluster, door } = await startShop({ nodes: 3 })
  const { cookie, post } = await operator(door)
  const before = cluster.primary?.name
  const next = before === 'n3' ? 'n2' : 'n3'
  const path = `/admin/cluster/${next}/primary`
  expect(card(await page(door, '/cluster', cookie), next)).toContain(`href="${path}"`)
  const question = await page(door, path, cookie)
  expect(question).toContain(`<h1>Make ${next} the primary?</h1>`)
  expect(question).toContain(`<form method="post" action="${path}">`)
  expect(cluster.primary?.name).toBe(before)
  expect((await post(path)).headers.get('location')).toBe('/cluster')
  await vi.waitFor(() => expect(cluster.primary?.name).toBe(next), patienceMs)
})

test('an operator acts on a member after a confirmation, and only with the token', async () => {
  const { door } = await startShop({ nodes: 2 })
  const drain = '/admin/cluster/n2/drain'
  const stranger = await ask(door, drain, { type: form, body: '', headers: browser })
  expect([stranger.status, stranger.headers.get('location')]).toEqual([303, '/admin/log-on'])
  const { cookie, post } = await operator(door)
  expect(await page(door, drain, cookie)).toContain('<h1>Drain n2?</h1>')
  const isDraining = (): boolean | undefined =>
    door.replica.cluster.view().members.find(({ node }) => node === 'n2')?.draining
  expect(isDraining()).toBe(false)
  expect((await post(drain)).headers.get('location')).toBe('/cluster')
  expect(isDraining()).toBe(true)
  expect(card(await page(door), 'n2')).toContain('Take shoppers')
  // From then on orders would be on one disk.
  const refused = await post('/admin/cluster/n2/remove')
  expect([refused.status, refused.text.includes('all the same')]).toEqual([409, true])
  expect((await post('/admin/cluster/n2/remove', 'confirm=one-disk')).status).toBe(303)
  await vi.waitFor(async () => expect(card(await page(door), 'n2')).toBe(''), patienceMs)
  expect((await post('/admin/cluster/n1/burn')).status).toBe(400)
})

test('after the token the page opens that was asked for, and never one outside of the back office', async () => {
  const { door } = await startShop()
  const asked = await ask(door, '/admin/cluster/n1/drain', { headers: browser })
  const entry = asked.headers.get('location') ?? ''
  expect(await page(door, entry)).toContain('name="next" value="/admin/cluster/n1/drain"')
  const { post } = await operator(door)
  const after = async (next: string): Promise<string | null> =>
    (await post('/admin/log-on', `token=${adminToken}&next=${encodeURIComponent(next)}`)).headers.get(
      'location',
    )
  expect(await after('/admin/cluster/n1/drain')).toBe('/admin/cluster/n1/drain')
  for (const elsewhere of [
    '//evil.example',
    '/admin//evil.example',
    '/admin/../cart',
    'https://evil.example',
  ])
    expect(await after(elsewhere)).toBe('/admin')
})
