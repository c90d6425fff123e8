/**
 * The last faults of a run: restores one backup twice next to the running shop, sells in all three, and turns
 * them off for days.
 */

import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { noteStuck, readPlacedOrders } from '#test/chaos/final.ts'
import type { ChaosCluster } from '#test/chaos/harness/cluster.ts'
import { findEntry, type Host } from '#test/chaos/harness/host.ts'
import type { ScenarioRecord } from '#test/chaos/history.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import {
  recordTimelines,
  type FeedEntry,
  type FeedResponse,
  type TimelineProbe,
} from '#test/sim/checkers/timelines.ts'
import { correctClocks, performDowntime } from './downtime.ts'
import { performReview } from './review.ts'
import { ShopClient } from './scenario.ts'

type EventDocument = {
  readonly id: string
  readonly type: string
  readonly data: { readonly order?: { readonly id: string; readonly number: string | null } }
}

function toEntry({ id, type, data: { order } }: EventDocument): FeedEntry {
  return { id, type, subject: order?.id ?? '', orderNumber: order?.number ?? null }
}

function probeHost({ name, url }: Host, token: string): TimelineProbe {
  const read = async (cursor: string | null): Promise<FeedResponse> => {
    const events: FeedEntry[] = []
    let after = cursor ?? 'oldest'
    for (;;) {
      const { status, problem, json } = await sendRequest(
        `${url}/api/admin/events?limit=1000&after=${after}`,
        {
          token,
        },
      )
      if (problem === 'other-timeline') return { fork: (json as { fork: string | null }).fork }
      if (status !== 200) throw new Error(`the feed of ${name} after ${after} returned ${status} ${problem}`)
      const page = json as { items: EventDocument[]; next: string; more: boolean }
      events.push(...page.items.map(toEntry))
      if (!page.more) return { events }
      after = page.next
    }
  }
  return { name, read }
}

async function restoreAndStart(host: Host, file: string): Promise<void> {
  await promisify(execFile)(process.execPath, [
    findEntry(),
    'restore',
    file,
    '--data',
    host.dataDirectory,
    '--take-over',
    '--force',
  ])
  await host.launch([host.p2p])
  await host.ready()
}

/** Places an order in each shop, and records their feeds. */
async function recordShops(cluster: ChaosCluster, hosts: readonly Host[]): Promise<void> {
  const { adminToken, recorder } = cluster
  for (const host of hosts) await new ShopClient(cluster, host).order()
  const record = await recordTimelines(hosts.map((host) => probeHost(host, adminToken)))
  recorder.add({ type: 'final', of: 'timelines', record, atMs: recorder.nowMs() })
}

/**
 * Runs the restores, and then lets days pass. Call it after the final state was recorded, because it changes
 * the orders.
 */
export async function restoreTwice(cluster: ChaosCluster): Promise<void> {
  const { directory, adminToken, recorder, network, abilities } = cluster
  const original = cluster.hosts[0] as Host
  await correctClocks(cluster)
  const shop = new ShopClient(cluster, original)
  const neverPaid = await shop.order()
  const paidLater = await shop.order()
  const file = join(directory, 'shop.backup')
  const headers = { authorization: `Bearer ${adminToken}` }
  await writeFile(file, await (await fetch(`${original.url}/api/admin/backup`, { headers })).bytes())
  const statuses = new Map((await readPlacedOrders(cluster)).map(({ number, status }) => [number, status]))
  const smtp = await new TestSmtpServer().listen(network.clients)
  const first = await cluster.addOutsider({ SOUK_SMTP_URL: `smtp://${network.clients}:${smtp.port}?tls=off` })
  const second = await cluster.addOutsider({})
  const record = (scenario: Promise<ScenarioRecord>): Promise<boolean> =>
    noteStuck(cluster, async () =>
      recorder.add({ type: 'final', of: 'scenario', record: await scenario, atMs: recorder.nowMs() }),
    )
  try {
    await Promise.all([first, second].map((host) => restoreAndStart(host, file)))
    await recordShops(cluster, [original, first, second])
    await second.abandoned()
    if (!abilities['clock jumps'].available) return
    const review = performReview(cluster, first, smtp, { statuses, neverPaid, paidLater })
    await Promise.all([review, performDowntime(cluster)].map(record))
  } finally {
    await Promise.all([first.abandoned(), second.abandoned(), smtp.close()])
  }
}
