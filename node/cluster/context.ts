import type { Environment } from '../kit/environment.ts'
import type { PasswordHasher, LogTime } from '../kit/clock.ts'
import type { LifeId } from '../kit/ids.ts'
import type { LogClient } from '../log/client.ts'
import type { Consensus } from '../log/driver.ts'
import type { Peers } from '../network/peers.ts'
import type { Transport } from '../network/port.ts'
import type { Announcer } from './announcements.ts'
import type { Draining } from './draining.ts'
import type { Members } from './members.ts'
import type { Presence } from './presence.ts'
import type { Readiness } from './readiness.ts'
import type { Replication } from './replication.ts'
import type { UserListeners } from './user-events.ts'

/** The services that the rooms above need. `Stores`: the part of the databases that a room sees. */
export type Context<Stores> = Environment & {
  /** This life of the node, like no other one. */
  readonly life: LifeId
  /** Resolves once the others have had the time to say that this life of the node is an old copy. */
  readonly lives: { met(): Promise<void> }
  /** Everything that other nodes know too expires by this clock, not by the wall clock. */
  readonly logTime: LogTime
  readonly hasher: PasswordHasher
  readonly transport: Pick<Transport, 'connected' | 'publish'>
  readonly stores: Stores
  readonly members: Pick<
    Members,
    | 'address'
    | 'changed'
    | 'get'
    | 'heard'
    | 'isCurrent'
    | 'isRemoved'
    | 'list'
    | 'placements'
    | 'refusal'
    | 'selfIsMember'
    | 'learn'
    | 'version'
  >
  readonly presence: Pick<
    Presence,
    'alive' | 'announce' | 'changed' | 'get' | 'hasHeardAll' | 'heard' | 'says'
  >
  readonly draining: Pick<Draining, 'foundNoSpace' | 'isDraining' | 'isTaking' | 'shouldYield'>
  readonly log: Pick<
    LogClient,
    'answer' | 'changed' | 'freshCommandId' | 'isPrimary' | 'primary' | 'query' | 'run'
  >
  readonly peers: Pick<Peers, 'answer' | 'ask' | 'hear'>
  readonly consensus: Pick<Consensus, 'applied'>
  readonly announcer: Pick<Announcer, 'announced' | 'heard' | 'soon'>
  readonly readiness: Pick<Readiness, 'add'>
  readonly replication: Pick<Replication, 'register'>
  readonly events: UserListeners
}
