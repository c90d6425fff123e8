/**
 * One of the three processes of `log.ts`: the consensus driver, the stores and the transport of production, without the rest of
 * a node. It says its id, is told the members, says when it is the primary, and then answers each `Work` with a `Done`.
 */
import { once } from 'node:events'
import { Consensus } from '../../node/log/driver.ts'
import { Applier } from '../../node/state/applier.ts'
import { productionBounds } from '../../node/log/bounds.ts'
import { commandVersion } from '../../node/log/commands.ts'
import type { AppliedState } from '../../node/log/rows.ts'
import { requests, topics } from '../../node/messages.ts'
import { readEntry } from '../../node/state/entry-rules.ts'
import type { ShopDatabase } from '../../node/state/shop.ts'
import { Counters } from '../../node/kit/counters.ts'
import { Signal } from '../../node/kit/signal.ts'
import { parseFlags } from '../../node/process/flags.ts'
import { lifeId } from '../../node/kit/ids.ts'
import type { LogIndex, MemberId } from '../../node/kit/ids.ts'
import { Keyring } from '../../node/process/keyring.ts'
import { createIdentity, createTransport } from '../../node/network/transport.ts'
import { openStores } from '../../node/state/databases.ts'
import { systemClock, systemLogger, systemRandom } from '../../node/process/system.ts'
import { helloOf } from '../../test/node/network/transport-world.ts'
import { load } from '../kit.ts'
import type { Load } from '../kit.ts'
import { median } from '../report.ts'

/** `isBare`: tables that hold nothing, so that only the log is measured; else shop.db, with a transaction of its own. */
export type Opening = {
  readonly directory: string
  readonly p2p: string
  readonly secret: string
  readonly isBare: boolean
}
export type Members = readonly { readonly id: MemberId; readonly p2p: string }[]
export type Work = { readonly inFlight: number; readonly seconds: number }
export type Done = Omit<Load, 'tookMs'> & { readonly p50Ms: number; readonly entriesPerFlush: number }

const commandBytes = 600
/** Of an account that nobody has: applying looks it up, finds none, and keeps that answer. */
const body = { kind: 'account.delete', user: `a${'0'.repeat(32)}`, previousHash: 'none' }

/** A command that is cheap to apply; what fills it is dropped by its schema. */
function commandText(number: number, fill: string): string {
  const id = `bench:${String(number).padStart(9, '0')}`
  return JSON.stringify({ v: commandVersion, id, atMs: 0, logTimeMs: 0, body, fill })
}
const fill = 'f'.repeat(commandBytes - commandText(0, '').length)

/** Answers all that applying asks for these commands, without a database. */
function emptyShop(voters: readonly MemberId[]): ShopDatabase {
  let applied: AppliedState = { index: 0, term: 0, config: { voters, learners: [] } }
  const shop = {
    applied: () => applied,
    setApplied: (state: AppliedState) => (applied = state),
    replaced: new Signal(),
    flush: () => undefined,
    feed: () => 'log',
    diverged: () => null,
    logTimeMs: () => 0,
    results: { get: () => null, put: () => undefined },
    accounts: { get: () => null, erasedIndex: () => 0 },
    transaction: (work: (rows: ShopDatabase) => unknown) => work(shop),
  } as unknown as ShopDatabase
  return shop
}

function settings() {
  const needed = { name: 'bench', data: 'unused', http: '127.0.0.1:1', p2p: '127.0.0.1:1' }
  const flags = { ...needed, 'secret-file': 'unused', 'admin-token-file': 'unused' }
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  return parseFlags(args, {}).settings
}

const { directory, p2p, secret, isBare } = JSON.parse(process.argv[2] ?? '') as Opening
const random = systemRandom()
const base = { clock: systemClock(), random, logger: systemLogger({ level: 'warn', base: {} }) }
const opened = openStores(directory, { createIdentity, drawLife: () => lifeId(random.bytes(16)) })
const identity = opened.log.identity()
const selfId = identity.memberId
process.on('disconnect', () => process.exit())
process.send?.(selfId)
const [members] = (await once(process, 'message')) as [Members]

const config = { voters: members.map(({ id }) => id), learners: [] }
opened.log.resetTo(0, 0, config)
opened.shop.setFeed('log')
opened.shop.setApplied({ index: 0, term: 0, config })
const stores = isBare ? { ...opened, shop: emptyShop(config.voters) } : opened
const transport = createTransport({ ...base, identity, listen: p2p, keyring: new Keyring(secret) })
transport.setHello(helloOf('bench'))
const counters = new Counters()
const waiters = new Map<LogIndex, () => void>()
let isPrimary = false

const consensus = new Consensus({
  ...base,
  applier: new Applier({ ...stores, ...base, counters }),
  settings: settings(),
  bounds: productionBounds,
  selfId,
  transport,
  stores,
  counters,
  oldestRead: () => null,
  fatal: (error) => {
    throw error
  },
})
consensus.applied.on((batch) => {
  if (waiters.size === 0) return
  for (const { index } of batch) {
    waiters.get(index)?.()
    waiters.delete(index)
  }
})
consensus.changed.on(() => {
  const was = isPrimary
  isPrimary = consensus.raft.role === 'primary'
  if (isPrimary && !was) process.send?.('primary')
  if (was && !isPrimary) throw new Error('the primary changed meanwhile: these figures say nothing')
})
consensus.snapshotWanted.on((member) => base.logger.error({ member }, 'nobody falls behind here'))
consensus.stateWanted.on(() => base.logger.error({}, 'nobody lacks its state here'))

let commands = 0

async function commit(): Promise<void> {
  commands += 1
  const { index } = await consensus.propose(commandText(commands, fill))
  if (consensus.appliedIndex < index) await new Promise<void>((resolve) => waiters.set(index, resolve))
}

async function run({ inFlight, seconds }: Work): Promise<void> {
  const flushesBefore = counters.durations('log_flush_duration_seconds').count
  const { tookMs, ...done } = await load(inFlight, { seconds }, commit)
  const flushes = counters.durations('log_flush_duration_seconds').count - flushesBefore
  const answer: Done = { ...done, p50Ms: median(tookMs), entriesPerFlush: tookMs.length / flushes }
  process.send?.(answer)
}

// Applying halts at a command that it does not know, and nothing would ever end.
if (readEntry(commandText(0, fill)).kind !== 'command') throw new Error('not a command')
process.on('message', (work: Work) => void run(work))
await transport.start({
  requests,
  topics,
  peerConnected: ({ id }) => consensus.input({ kind: 'peer-connected', member: id }),
  peerDisconnected: (member) => consensus.input({ kind: 'peer-disconnected', member }),
  raft: (from, message) => consensus.receive(from, message),
  request: () => Promise.reject(new Error('there are no requests here')),
  gossip: () => 'ignore',
  admit: () => undefined,
  knows: () => null,
})
transport.setPeers(members.filter(({ id }) => id !== selfId))
consensus.start()
