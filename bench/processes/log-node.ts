/**
 * One of the three processes of the log benchmark: only the production Raft driver, stores and transport. It sends its id,
 * receives the members, reports when it is primary, and replies to each `Workload` with a `WorkloadResult`.
 */

import { once } from 'node:events'
import { commandVersion } from '../../node/core/log/commands.ts'
import { RaftDriver } from '../../node/core/log/driver.ts'
import { productionLimits } from '../../node/core/log/limits.ts'
import type { AppliedState } from '../../node/core/log/rows.ts'
import { createIdentity, createTransport } from '../../node/core/network/transport.ts'
import { Applier } from '../../node/core/state/applier.ts'
import { openStores } from '../../node/core/state/databases.ts'
import { readEntry } from '../../node/core/state/entries.ts'
import type { ShopDatabase } from '../../node/core/state/shop.ts'
import { parseFlags } from '../../node/process/flags.ts'
import { Keyring } from '../../node/process/keyring.ts'
import { systemClock, systemLogger, systemRandom } from '../../node/process/system.ts'
import { application } from '../../node/shop/modules.ts'
import { Emitter } from '../../node/util/emitter.ts'
import { createIncarnationId, type LogIndex, type MemberId } from '../../node/util/ids.ts'
import { Metrics } from '../../node/util/metrics.ts'
import { buildHello } from '../../test/node/core/network/transport-fixture.ts'
import { load, type Load } from '../harness.ts'
import { median } from '../report.ts'

/** The process's argument. `isBare` replaces shop.db with a no-op state machine, so that only the log is measured. */
export type LogNodeOptions = {
  readonly directory: string
  readonly p2p: string
  readonly secret: string
  readonly isBare: boolean
}
export type Members = readonly { readonly id: MemberId; readonly p2p: string }[]
export type Workload = { readonly inFlight: number; readonly seconds: number }
export type WorkloadResult = Omit<Load, 'tookMs'> & {
  readonly p50Ms: number
  readonly entriesPerFlush: number
}

const commandBytes = 600
/** Deletes an account that does not exist, which costs one lookup and one deduplication record. */
const body = { kind: 'account.delete', user: `a${'0'.repeat(32)}`, previousHash: 'none' }

/** Returns a command that is cheap to apply. Its schema strips the padding. */
function commandText(number: number, fill: string): string {
  const id = `bench:${String(number).padStart(9, '0')}`
  return JSON.stringify({ v: commandVersion, id, atMs: 0, logTimeMs: 0, body, fill })
}
const fill = 'f'.repeat(commandBytes - commandText(0, '').length)

/** Returns a stub of shop.db with only what applying these commands needs. */
function emptyShop(voters: readonly MemberId[]): ShopDatabase {
  let applied: AppliedState = { index: 0, term: 0, config: { voters, learners: [] } }
  const shop = {
    applied: () => applied,
    setApplied: (state: AppliedState) => (applied = state),
    replaced: new Emitter(),
    flush: () => undefined,
    replicationMode: () => 'log',
    diverged: () => null,
    logTimeMs: () => 0,
    results: { get: () => null, put: () => undefined },
    accounts: { get: () => null },
    erasedIndex: () => 0,
    transaction: (work: (rows: ShopDatabase) => unknown) => work(shop),
  } as unknown as ShopDatabase
  return shop
}

function nodeConfig() {
  const needed = { name: 'bench', data: 'unused', http: '127.0.0.1:1', p2p: '127.0.0.1:1' }
  const flags = { ...needed, 'secret-file': 'unused', 'admin-token-file': 'unused' }
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  return parseFlags(args, {}).nodeConfig
}

const { directory, p2p, secret, isBare } = JSON.parse(process.argv[2] ?? '') as LogNodeOptions
const random = systemRandom()
const base = { clock: systemClock(), random, logger: systemLogger({ level: 'warn', base: {} }) }
const opened = openStores(directory, {
  application,
  createIdentity,
  createIncarnationId: () => createIncarnationId(random.bytes(16)),
})
const identity = opened.log.identity()
const selfId = identity.memberId
process.on('disconnect', () => process.exit())
process.send?.(selfId)
const [members] = (await once(process, 'message')) as [Members]

const config = { voters: members.map(({ id }) => id), learners: [] }
opened.log.resetTo(0, 0, config)
opened.shop.setReplicationMode('log')
opened.shop.setApplied({ index: 0, term: 0, config })
const stores = isBare ? { ...opened, shop: emptyShop(config.voters) } : opened
const transport = createTransport({ ...base, identity, listen: p2p, keyring: new Keyring(secret) })
transport.setHello(buildHello('bench'))
const metrics = new Metrics()
const waiters = new Map<LogIndex, () => void>()
let isPrimary = false

const raftDriver = new RaftDriver({
  ...base,
  applier: new Applier({ commands: application.commands, ...stores, ...base, metrics }),
  nodeConfig: nodeConfig(),
  limits: productionLimits,
  selfId,
  transport,
  stores,
  metrics,
  oldestRead: () => null,
  fatal: (error) => {
    throw error
  },
})
raftDriver.applied.on((batch) => {
  if (waiters.size === 0) return
  for (const { index } of batch) {
    waiters.get(index)?.()
    waiters.delete(index)
  }
})
raftDriver.changed.on(() => {
  const was = isPrimary
  isPrimary = raftDriver.raft.role === 'primary'
  if (isPrimary && !was) process.send?.('primary')
  if (was && !isPrimary) throw new Error('the primary changed meanwhile: these figures are invalid')
})
raftDriver.snapshotWanted.on((member) => base.logger.error({ member }, 'nobody falls behind here'))
raftDriver.stateWanted.on(() => base.logger.error({}, 'nobody lacks its state here'))

let commands = 0

async function commit(): Promise<void> {
  commands += 1
  const { index } = await raftDriver.propose(commandText(commands, fill))
  if (raftDriver.appliedIndex < index) await new Promise<void>((resolve) => waiters.set(index, resolve))
}

async function countFlushes(): Promise<number> {
  const text = await metrics.scrape().metrics()
  return Number(/^souk_log_flush_duration_seconds_count (\d+)/m.exec(text)?.[1])
}

async function run({ inFlight, seconds }: Workload): Promise<void> {
  const flushesBefore = await countFlushes()
  const { tookMs, ...done } = await load(inFlight, { seconds }, commit)
  const flushes = (await countFlushes()) - flushesBefore
  const response: WorkloadResult = {
    ...done,
    p50Ms: median(tookMs),
    entriesPerFlush: tookMs.length / flushes,
  }
  process.send?.(response)
}

// The state machine halts at an unknown command, which would hang the benchmark.
if (readEntry(application.commands, commandText(0, fill)).kind !== 'command') throw new Error('not a command')
process.on('message', (work: Workload) => void run(work))
await transport.start({
  protocol: application,
  peerConnected: ({ id }) => raftDriver.input({ kind: 'peer-connected', member: id }),
  peerDisconnected: (member) => raftDriver.input({ kind: 'peer-disconnected', member }),
  raft: (from, message) => raftDriver.receive(from, message),
  request: () => Promise.reject(new Error('there are no requests here')),
  gossip: () => 'ignore',
  admit: () => undefined,
  knows: () => null,
})
transport.setPeers(members.filter(({ id }) => id !== selfId))
raftDriver.start()
