import { expect, test, vi } from 'vitest'
import { retireMember } from '#node/core/cluster/commands.ts'
import {
  adminToken,
  fetchFrom,
  guest,
  startShop,
  type TestResponse,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { waitTimeoutMs } from '#test/fixtures/simulated-cluster.ts'

const browser = { accept: 'text/html' }
const form = 'application/x-www-form-urlencoded'

async function page(app: TestNode, path = '/cluster', cookie = ''): Promise<string> {
  return (await fetchFrom(app, path, { headers: { ...browser, cookie } })).text
}

/** The HTML of a member's card. */
function card(text: string, node: string): string {
  return text.split('<article').find((part) => part.includes(`data-member="${node}"`)) ?? ''
}

function chart(text: string, title: string): string {
  const figures = text.match(/<figure[^]*?<\/figure>/g) ?? []
  return figures.find((figure) => figure.includes(`aria-label="${title}, last hour"`)) ?? ''
}

async function operator(app: TestNode): Promise<{
  cookie: string
  post: (path: string, body?: string) => Promise<TestResponse>
}> {
  const path = '/admin/login'
  const entered = await fetchFrom(app, path, { headers: browser, type: form, body: `token=${adminToken}` })
  const cookie = entered.headers.get('set-cookie')?.split(';')[0] ?? ''
  const headers = { ...browser, cookie }
  return { cookie, post: async (at, body = '') => await fetchFrom(app, at, { headers, type: form, body }) }
}

test('the cluster console shows a health problem and its remedy in the headline, the node’s card and the events', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const well = await page(app)
  expect(well).toMatch(/<h1>The cluster is healthy\.<\/h1>/)
  expect(well).not.toContain('class="error"')
  cluster.host('n3').kill()
  await vi.waitFor(async () => {
    const text = await page(app)
    expect(text).toMatch(/<h1>n3 is dead\. Orders continue[^<]*<\/h1>/)
    expect(card(text, 'n3')).toMatch(/dead for [^]*class="error"[^]*Start n3\./)
    expect(card(text, 'n2')).not.toBe('')
    expect(card(text, 'n2')).not.toContain('class="error"')
    expect(text).toMatch(/<ol id="events"[^]*n3 was killed or crashed\./)
  }, waitTimeoutMs)
})

test('a remedy in the console or on the dashboard links to its page of the manual', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  cluster.host('n3').kill()
  const href = '/cluster/manual/operating/troubles/dead-node.md'
  await vi.waitFor(async () => expect(await page(app)).toContain(`href="${href}"`), waitTimeoutMs)
  const { cookie } = await operator(app)
  await vi.waitFor(
    async () => expect(await page(app, '/admin', cookie)).toContain(`href="${href}"`),
    waitTimeoutMs,
  )
  expect(await page(app, href)).toContain('>A node is down</h1>')
})

test('a member that is copying data is neither called healthy nor shown as an error', async () => {
  const { app } = await startShop({ nodes: 2 })
  const view = app.node.cluster.view()
  const trouble = {
    kind: 'replicating',
    nodes: ['n2'],
    sentence: 'Data is still being copied.',
    remedy: null,
  } as const
  const members = view.members.map((one) => (one.node === 'n2' ? { ...one, troubles: [trouble] } : one))
  vi.spyOn(app.node.cluster, 'view').mockReturnValue({ ...view, members })
  const text = card(await page(app), 'n2')
  expect(text).toContain('copying data')
  expect(text).not.toMatch(/healthy|class="error"/)
})

test('the API reference, the page of API keys and the page of a 401 show how to send a key', async () => {
  const { app } = await startShop()
  const { cookie } = await operator(app)
  for (const path of ['/docs', '/admin/keys', '/problems/unauthorized'])
    expect(await page(app, path, cookie), path).toContain('Authorization: Bearer')
})

test('the console says that a single node without a backup has no second copy', async () => {
  const { app } = await startShop()
  expect(await page(app)).toMatch(/Replication[^]*none: only one node[^]*Backup[^]*none: --backup-to/)
})

test('the console calls replication complete only while every member is up', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  await vi.waitFor(async () => expect(await page(app)).toMatch(/>\s*complete\s*</), waitTimeoutMs)
  cluster.host('n3').kill()
  await vi.waitFor(async () => expect(await page(app)).toContain('not complete'), waitTimeoutMs)
})

test('the charts show the last hour of every member, and label the outlier', async () => {
  const { cluster, app } = await startShop({ nodes: 2 })
  const load = async (shown: RegExp): Promise<string> =>
    await vi.waitFor(async () => {
      const figure = chart(await page(app), 'Load')
      expect(figure).toMatch(shown)
      return figure
    }, waitTimeoutMs)
  // The chart is 40 units high, and y counts from the top.
  const peak = /<path class="worst" d="[^"]*[ML]\d+ 2(?![\d.])[^"]*">\s*<title>n2</
  cluster.host('n2').loadPercent = 95
  const busy = await load(/<strong>95<small>%[^]* on n2</)
  expect(busy).toContain('class="chart bad"')
  expect(busy).toMatch(peak)
  expect(busy).toMatch(/<path class="" d="M[^"]+">\s*<title>n1</)
  cluster.host('n2').loadPercent = 60
  const calm = await load(/<strong>60<small>%/)
  expect(calm).not.toContain('class="chart bad"')
  expect(calm).toMatch(peak)
})

test('an operator makes another member the primary, after a confirmation', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const { cookie, post } = await operator(app)
  const before = cluster.primary?.name
  const next = before === 'n3' ? 'n2' : 'n3'
  const path = `/admin/cluster/${next}/primary`
  expect(card(await page(app, '/cluster', cookie), next)).toContain(`href="${path}"`)
  const question = await page(app, path, cookie)
  expect(question).toContain(`<h1>Make ${next} the primary?</h1>`)
  expect(question).toContain(`<form method="post" action="${path}">`)
  expect(cluster.primary?.name).toBe(before)
  expect((await post(path)).headers.get('location')).toBe('/cluster')
  await vi.waitFor(() => expect(cluster.primary?.name).toBe(next), waitTimeoutMs)
})

test('a console action on a cluster member needs the admin token and a confirmation', async () => {
  const { app } = await startShop({ nodes: 2 })
  const drain = '/admin/cluster/n2/drain'
  const anonymous = await fetchFrom(app, drain, { type: form, body: '', headers: browser })
  expect(anonymous.status).toBe(303)
  expect(anonymous.headers.get('location')).toBe('/admin/login?over=form')
  const { cookie, post } = await operator(app)
  expect(await page(app, drain, cookie)).toContain('<h1>Drain n2?</h1>')
  const isDraining = (): boolean | undefined =>
    app.node.cluster.view().members.find(({ node }) => node === 'n2')?.draining
  expect(isDraining()).toBe(false)
  expect((await post(drain)).headers.get('location')).toBe('/cluster')
  expect(isDraining()).toBe(true)
  expect(card(await page(app), 'n2')).toContain('Undrain')
  // Removing the member would leave only one replica of the orders.
  const refused = await post('/admin/cluster/n2/remove')
  expect(refused.status).toBe(409)
  expect(refused.text).toContain('anyway')
  expect((await post('/admin/cluster/n2/remove', 'confirm=one-disk')).status).toBe(303)
  await vi.waitFor(async () => expect(card(await page(app), 'n2')).toBe(''), waitTimeoutMs)
  expect((await post('/admin/cluster/n1/burn')).status).toBe(400)
})

test('the console offers to finish or cancel a removal that was interrupted', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const { post } = await operator(app)
  await vi.waitFor(
    async () => expect(await page(app)).toContain('survives the failure of any one node'),
    waitTimeoutMs,
  )
  await cluster.host('n1').parts.log.submit(retireMember, { id: cluster.host('n3').id, confirmed: false })
  await vi.waitFor(async () => {
    const text = await page(app)
    expect(text).toMatch(/<h1>The removal of n3 has not finished[^]*Orders stop if one voter fails/)
    expect(card(text, 'n3')).toMatch(/n3\/remove">Finish removal[^]*n3\/keep">Cancel removal/)
  }, waitTimeoutMs)
  expect((await post('/admin/cluster/n3/keep')).status).toBe(303)
  expect(await page(app)).not.toContain('has not finished')
  await vi.waitFor(async () => expect(await page(app)).toMatch(/is healthy[^]*any one node/), waitTimeoutMs)
})

test('the console does not offer to remove the only node', async () => {
  const { app } = await startShop({ nodes: 1 })
  expect(card(await page(app), 'n1')).toMatch(/n1\/drain">Drain…<\/a>\s*<\/nav>/)
})

test('removing one of three nodes warns of two voters, and the removed node says only that it can be stopped', async () => {
  const { cluster, app, apps } = await startShop({ nodes: 3 })
  cluster.mayLog = /this node was removed/
  const { cookie, post } = await operator(app)
  const path = '/admin/cluster/n2/remove'
  expect(await page(app, path, cookie)).toContain(
    'only n1 and n3 can vote. Orders stop whenever either is down.',
  )
  expect((await post(path)).status).toBe(303)
  await vi.waitFor(async () => {
    const text = await page(apps[1]!)
    expect(text).toMatch(/<h1>n2 was removed from the cluster\.<\/h1>\s*<p>You can stop it/)
    expect(text).not.toMatch(/Orders are waiting|unresponsive|\/remove"/)
  }, waitTimeoutMs)
  expect((await post(path)).status).toBe(404)
})

test('the console marks the home server and the server set of its own visitor only', async () => {
  const { app } = await startShop({ nodes: 4 })
  const { token, home } = await guest(app)
  const { text, headers } = await fetchFrom(app, '/cluster', { token, headers: browser })
  expect(card(text, home)).toContain('>your home server<')
  expect(text.match(/>your home server</g)).toHaveLength(1)
  expect(text.match(/>your server set</g)).toHaveLength(3)
  expect(headers.get('cache-control')).toMatch(/no-store|private/)
  expect(await page(app)).not.toMatch(/your home server|your server set/)
})

test('the login redirects to the requested page, but never outside the admin', async () => {
  const { app } = await startShop()
  const confirmation = await fetchFrom(app, '/admin/cluster/n1/drain', { headers: browser })
  const entry = confirmation.headers.get('location') ?? ''
  expect(await page(app, entry)).toContain('name="next" value="/admin/cluster/n1/drain"')
  const { post } = await operator(app)
  const after = async (next: string): Promise<string | null> =>
    (await post('/admin/login', `token=${adminToken}&next=${encodeURIComponent(next)}`)).headers.get(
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

test('the console has a section on the DNS only with a delegated name, with a paragraph for each address to keep', async () => {
  const { app } = await startShop()
  expect(await page(app)).not.toContain('<h2>DNS</h2>')
  const former = {
    address: '192.0.2.3',
    node: 'c',
    names: [],
    expiresAt: null,
    sentence: 'Keep the address.',
  }
  vi.spyOn(app.node.balancer, 'status').mockReturnValue({
    zone: 'nodes.shop.test',
    names: [],
    hosts: [],
    formerHosts: [former],
    sentence: 'It leads to a.',
  })
  await vi.waitFor(async () => {
    expect(await page(app)).toMatch(
      /<h2>DNS<\/h2>\s*<p[^>]*>It leads to a\.<\/p>\s*<p[^>]*>Keep the address\.</,
    )
  }, waitTimeoutMs)
})
