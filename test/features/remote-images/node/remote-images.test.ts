/** Copying remote images in simulated clusters. */

import { expect, onTestFinished, test } from 'vitest'
import { attemptsMax, downloadsMax } from '#features/remote-images/node/copier.ts'
import { downloadsPerHostMax, hostFailuresMax } from '#features/remote-images/node/host.ts'
import type { DownloadResult } from '#features/remote-images/node/port.ts'
import type { CopyStatus } from '#features/remote-images/node/status.ts'
import { descriptionLengthMax, type ProductChange } from '#node/shop/catalog/product.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { inEnglish } from '#test/fixtures/messages.ts'
import { stockedCluster, type ClusterSpec, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { handle, merge, remove, replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { photo } from '#test/sim/machines/image-hosts.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import { parseImageUrl } from '#util/image.ts'

const old = (name: string | number): string => `https://old.example/${name}.jpg`
const withImages = (name: string, ...urls: string[]): ProductChange =>
  replace(name, { images: urls.map((src) => ({ src, alt: name })) })
const range = (length: number): number[] => Array.from({ length }, (_, index) => index)
const httpStatus = (status: number, retryAfterMs = 0): DownloadResult => ({
  kind: 'status',
  status,
  retryAfterMs,
})
const first = (cluster: SimulatedCluster): Host => cluster.up[0] as Host
const sources = (host: Host, name: string): string[] =>
  host.api.catalog.product(handle(name))?.images.map(({ src }) => src) ?? []
const isCopy = (src: string): boolean => parseImageUrl(src) !== null

/** Starts a cluster, and an old shop that has a photo at every URL. */
async function start(nodes: number, spec?: ClusterSpec) {
  const cluster = await stockedCluster(nodes, spec)
  const hosts = cluster.network.imageHosts
  hosts.respond = photo
  return { cluster, hosts }
}

async function importChanges(cluster: SimulatedCluster, ...changes: ProductChange[]) {
  return await cluster.run(
    first(cluster).api.catalog.change(changes, 'test', undefined, { copiesImages: true }),
  )
}

/** Waits until the status meets the condition, and all nodes have the same catalog version. */
async function waitForStatus(
  cluster: SimulatedCluster,
  isMet = ({ state }: CopyStatus): boolean => state === 'idle',
): Promise<CopyStatus> {
  const startMs = cluster.nowMs
  while (cluster.nowMs < startMs + 4 * 3_600_000) {
    const status = await cluster.run((cluster.up.at(-1) as Host).api.remoteImages.status())
    if (isMet(status) && new Set(cluster.up.map(({ api }) => api.catalog.version())).size === 1) return status
    // Only long backoffs take more than a minute.
    await cluster.fastForward(cluster.nowMs < startMs + 60_000 ? 1_000 : 300_000)
  }
  throw new Error('copying did not reach the expected status')
}

const hat = replace('hat', {
  images: [{ src: old('front'), alt: 'Front' }],
  variants: [
    { ...variant('HAT-1'), image: old('front') },
    { ...variant('HAT-2'), image: old('teal') },
  ],
  description: '<p><img src="//old.example/chart.jpg?a=1&amp;b=2" alt="Sizes"></p>',
})

test('each remote image is downloaded once, and importing the same file again changes nothing on any node', async () => {
  const { cluster, hosts } = await start(4, { eligible: 3 })
  const file = [hat, withImages('cap', old('front'))]
  await importChanges(cluster, ...file)
  expect(await waitForStatus(cluster)).toMatchObject({ copied: 3, pending: 0, failed: 0, failures: [] })
  expect(hosts.requests).toEqual([old('front'), old('teal'), `${old('chart')}?a=1&b=2`])
  for (const { api } of cluster.hosts) {
    const product = api.catalog.product(handle('hat'))
    expect(JSON.stringify(product)).not.toMatch(/old\.example|imageCopies/)
    expect(JSON.stringify(product).match(/\/pictures\//g)).toHaveLength(4)
    expect(api.search.products({ sort: 'title', limit: 10 }).items.join()).not.toContain('imageCopies')
    expect(api.catalog.preview(file).outcomes).toMatchObject([
      { outcome: 'unchanged' },
      { outcome: 'unchanged' },
    ])
  }
  expect((await importChanges(cluster, ...file)).outcomes.map(({ outcome }) => outcome)).toEqual([
    'unchanged',
    'unchanged',
  ])
  await waitForStatus(cluster)
  expect(hosts.requests).toHaveLength(3)
})

test('copied images that only descriptions and variants use survive garbage collection and a restore from backup', async () => {
  const { cluster } = await start(1)
  await importChanges(cluster, hat)
  await waitForStatus(cluster)
  cluster.setClusterTime(100 * dayMs)
  await cluster.run(first(cluster).parts.imageMaintenance.collectGarbage())
  expect(first(cluster).images.files.size).toBe(3)
  const restored = await restoredCluster(await cluster.run(takeBackup(first(cluster))))
  onTestFinished(() => restored.close())
  expect(first(restored).images.files.size).toBe(3)
  expect(first(restored).api.catalog.preview([hat]).outcomes).toMatchObject([{ outcome: 'unchanged' }])
})

test('images in ordinary product changes are copied only when staff ask, and many copies share one catalog version', async () => {
  const { cluster, hosts } = await start(1)
  await cluster.changeCatalog(...range(150).map((index) => withImages(`a${index}`, old(index), old('logo'))))
  await cluster.changeCatalog(...range(150).map((index) => withImages(`b${index}`, old('logo'))))
  await cluster.until(() => false, 10_000)
  expect(hosts.requests).toEqual([])
  const { catalog, remoteImages } = first(cluster).api
  const before = catalog.version()
  await cluster.run(remoteImages.copy('catalog'))
  expect(await waitForStatus(cluster)).toMatchObject({ copied: 151 })
  expect(hosts.requests).toHaveLength(151)
  expect(JSON.stringify([...catalog.allProducts()])).not.toContain('old.example')
  expect(catalog.version() - before).toBeLessThan(10)
})

test('if the primary fails while copying images, the new primary finishes the work and no copy is lost', async () => {
  const { cluster, hosts } = await start(3)
  await importChanges(cluster, ...range(100).map((index) => withImages(`p${index}`, old(index))))
  await cluster.waitFor('some products are rewritten', () => hosts.requests.length >= 70)
  expect(sources(first(cluster), 'p0').every(isCopy)).toBe(true)
  cluster.primary?.kill()
  await cluster.waitFor('there is a new primary', () => cluster.primary !== null)
  expect(await waitForStatus(cluster)).toMatchObject({ copied: 100, failed: 0 })
  expect(hosts.requests.length).toBeLessThan(120)
  for (const index of range(100)) {
    const url = parseImageUrl(sources(first(cluster), `p${index}`)[0] ?? '')
    expect(cluster.up.some(({ images }) => url !== null && images.files.has(url.name))).toBe(true)
  }
})

test('product edits and deletions made while their images are downloading are preserved', async () => {
  const { cluster, hosts } = await start(1)
  const gate = Promise.withResolvers<void>()
  hosts.respond = (url) => gate.promise.then(() => photo(url))
  await importChanges(cluster, withImages('hat', old(1), old(2)), withImages('cap', old(3), old(4), old(5)))
  await cluster.waitFor('downloads run', () => hosts.requests.length === downloadsPerHostMax)
  const images = [old('new'), old(2)].map((src) => ({ src, alt: 'Edited' }))
  await cluster.changeCatalog(merge('hat', { title: 'Edited', images }), remove('cap'))
  await waitForStatus(cluster, ({ pending }) => pending === 1)
  gate.resolve()
  await waitForStatus(cluster)
  expect(first(cluster).api.catalog.product(handle('hat'))).toMatchObject({
    title: 'Edited',
    images: [images[0], { src: expect.stringContaining('/pictures/'), alt: 'Edited' }],
  })
  expect(first(cluster).api.catalog.product(handle('cap'))).toBeNull()
  expect(hosts.requests).toEqual([old(1), old(2)])
})

test('temporary failures are retried, and no request is sent before Retry-After', async () => {
  const { cluster, hosts } = await start(1)
  const responses = [
    httpStatus(429, 40_000),
    httpStatus(503),
    { kind: 'no-response', reason: 'reset' } as const,
  ]
  const timesMs: number[] = []
  hosts.respond = (url) => responses[timesMs.push(cluster.nowMs) - 1] ?? photo(url)
  await importChanges(cluster, withImages('hat', old(1), old(2), old(3)))
  const { failures } = await waitForStatus(cluster, (status) => status.failures.length > 0)
  expect(failures[0]).toMatchObject({ url: old(1), attempts: 1, willRetry: true })
  expect(await waitForStatus(cluster)).toMatchObject({ copied: 3, failures: [] })
  // A simulated clock may run slightly fast.
  expect((timesMs[2] ?? 0) - (timesMs[0] ?? 0)).toBeGreaterThan(39_000)
})

test('an image that fails permanently keeps its remote URL, and is listed as failed until it is retried or removed from the product', async () => {
  const { cluster, hosts } = await start(1)
  const secret = 'https://user:secret@old.example/private.jpg'
  const responses = new Map<string, DownloadResult>([
    [old('gone'), httpStatus(404)],
    [secret, httpStatus(403)],
    [old('page'), { kind: 'body', bytes: Buffer.from('<html>') }],
  ])
  hosts.respond = (url) => responses.get(url) ?? photo(url)
  await importChanges(
    cluster,
    withImages('hat', ...responses.keys(), old('fine')),
    withImages('cap', old('gone')),
  )
  const { failures } = await waitForStatus(cluster)
  expect(inEnglish(failures)).toMatchObject([
    { url: old('gone'), products: ['cap', 'hat'], reason: expect.stringContaining('404'), willRetry: false },
    { url: old('private'), reason: expect.stringContaining('denied access'), attempts: 1 },
    { url: old('page'), reason: expect.stringContaining('not a supported image') },
  ])
  const kinds = sources(first(cluster), 'hat').map((source) => (isCopy(source) ? 'copy' : 'remote'))
  expect(kinds).toEqual(['remote', 'remote', 'remote', 'copy'])
  await cluster.changeCatalog(withImages('hat', secret), withImages('unrequested', old('other')))
  await waitForStatus(cluster, ({ failed }) => failed === 2)
  responses.delete(old('gone'))
  await cluster.run(first(cluster).api.remoteImages.copy('failures'))
  expect(await waitForStatus(cluster)).toMatchObject({ copied: 1, failed: 1 })
  expect(hosts.requests.slice(4)).toEqual([old('gone'), secret])
  expect(cluster.events.join()).not.toContain('secret@')
})

test('an unreachable host gets only a few requests and delays no other host, and its images are eventually marked as failed', async () => {
  const { cluster, hosts } = await start(1)
  hosts.respond = (url) => (url.includes('//old') ? { kind: 'no-response', reason: 'refused' } : photo(url))
  const many = range(6).map((product) =>
    withImages(`p${product}`, ...range(200).map((index) => old(`${product}-${index}`))),
  )
  await importChanges(cluster, ...many, withImages('hat', 'https://other.example/1.jpg'))
  await cluster.waitFor('the other host is served', () => sources(first(cluster), 'hat').every(isCopy))
  const status = await waitForStatus(cluster)
  expect(status).toMatchObject({ copied: 1, failed: 1_200, failures: { length: 100 } })
  expect(hosts.requests.length).toBeLessThanOrEqual(hostFailuresMax + 2)
  const next = await cluster.run(first(cluster).api.remoteImages.status(status.next ?? ''))
  expect(next.failures[0]).toMatchObject({ url: old('0-100'), attempts: 0 })
  await cluster.run(first(cluster).api.remoteImages.copy('failures'))
  await waitForStatus(cluster, ({ state, pending }) => state === 'copying' && pending === 1_200)
})

test('an image whose download keeps failing is abandoned after the maximum number of attempts', async () => {
  const { cluster, hosts } = await start(1)
  hosts.respond = () => httpStatus(500)
  await importChanges(cluster, withImages('hat', old(1)))
  expect((await waitForStatus(cluster)).failures).toMatchObject([{ attempts: attemptsMax, willRetry: false }])
  expect(hosts.requests).toHaveLength(attemptsMax)
})

test('the number of concurrent downloads is limited even if each image is on a different host', async () => {
  const { cluster, hosts } = await start(1)
  hosts.respond = () => new Promise(() => undefined)
  await importChanges(cluster, withImages('hat', ...range(20).map((index) => `https://h${index}.example/`)))
  await cluster.until(() => false, 10_000)
  expect(hosts.requests).toHaveLength(downloadsMax)
})

test.each(['the primary', 'the other members'])(
  'copying pauses while the disk of %s is full',
  async (who) => {
    const { cluster } = await start(3)
    const full = cluster.hosts.filter((host) => (host === cluster.primary) === (who === 'the primary'))
    for (const { images } of full) images.write = () => Promise.reject(new SoukError('disk-full', 'no room'))
    await importChanges(cluster, withImages('hat', old(1)))
    const paused = await waitForStatus(cluster, ({ state }) => state === 'paused')
    expect(paused).toMatchObject({ pauseReason: expect.stringContaining('space'), pending: 1, failures: [] })
    expect(sources(first(cluster), 'hat')).toEqual([old(1)])
    for (const { images } of full) Reflect.deleteProperty(images, 'write')
    expect(await waitForStatus(cluster)).toMatchObject({ copied: 1, pauseReason: null })
  },
)

test('copying an image fails if its new URL would make the product’s description too long', async () => {
  const { cluster } = await start(1)
  await importChanges(cluster, replace('hat', { description: '<img src=//a>'.padEnd(descriptionLengthMax) }))
  expect(inEnglish((await waitForStatus(cluster)).failures)).toMatchObject([
    { reason: expect.stringContaining('Shorten') },
  ])
})
