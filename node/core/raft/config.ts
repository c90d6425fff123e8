import type { LogIndex, MemberId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import type { RaftConfig } from './types.ts'

/** The configuration of a node that has not joined a cluster. */
export const emptyConfig: RaftConfig = { voters: [], learners: [] }

/** Encodes a configuration for a `config` entry. Members are sorted, so the encoding is canonical. */
export function encodeConfig(config: RaftConfig): string {
  return JSON.stringify({ voters: [...config.voters].sort(), learners: [...config.learners].sort() })
}

function parseMemberIds(raw: unknown): MemberId[] | null {
  if (!Array.isArray(raw)) return null
  return raw.every((id) => typeof id === 'string' && id.length > 0) ? [...(raw as MemberId[])].sort() : null
}

/** Decodes a `config` entry. Returns null if it is malformed. */
export function decodeConfig(data: string): RaftConfig | null {
  const raw = tryParseJson(data)
  if (typeof raw !== 'object' || raw === null) return null
  const voters = parseMemberIds((raw as { voters?: unknown }).voters)
  const learners = parseMemberIds((raw as { learners?: unknown }).learners)
  if (voters === null || learners === null) return null
  const config = { voters, learners }
  return isWellFormed(config) ? config : null
}

/** Returns whether there is at least one voter and no member is listed twice. */
function isWellFormed(config: RaftConfig): boolean {
  const all = [...config.voters, ...config.learners]
  return config.voters.length > 0 && new Set(all).size === all.length
}

type Suffrage = 'voter' | 'learner' | 'none'

function getSuffrage(config: RaftConfig, member: MemberId): Suffrage {
  if (config.voters.includes(member)) return 'voter'
  return config.learners.includes(member) ? 'learner' : 'none'
}

/**
 * Returns whether `next` changes exactly one member, so that old and new quorums overlap (dissertation 4.1).
 * A new member must be a learner before it becomes a voter, so that it can catch up (4.2.1).
 */
export function isAllowedChange(current: RaftConfig, next: RaftConfig): boolean {
  if (!isWellFormed(next)) return false
  const members = new Set([...current.voters, ...current.learners, ...next.voters, ...next.learners])
  const changed = [...members].filter((member) => getSuffrage(current, member) !== getSuffrage(next, member))
  const only = changed[0]
  if (only === undefined || changed.length !== 1) return false
  return !(getSuffrage(current, only) === 'none' && getSuffrage(next, only) === 'voter')
}

/** Tracks the latest committed configuration and the uncommitted ones after it. */
export class ConfigHistory {
  #history: { index: LogIndex; config: RaftConfig }[]

  constructor(index: LogIndex, config: RaftConfig) {
    this.#history = [{ index, config }]
  }

  get #newest(): { index: LogIndex; config: RaftConfig } {
    return this.#history.at(-1) ?? { index: 0, config: emptyConfig }
  }

  /** The configuration in effect: the latest in the log, committed or not (dissertation 4.1). */
  get current(): RaftConfig {
    return this.#newest.config
  }

  /** The latest configuration that is known to be committed. */
  get committed(): RaftConfig {
    return this.#history[0]?.config ?? emptyConfig
  }

  /** The index of the entry or snapshot that holds the current configuration. */
  get currentIndex(): LogIndex {
    return this.#newest.index
  }

  append(index: LogIndex, config: RaftConfig): void {
    this.#history.push({ index, config })
  }

  /** Reverts the configurations at and after `index`, when the log is truncated there. */
  truncateFrom(index: LogIndex): void {
    while (this.#history.length > 1 && this.#newest.index >= index) this.#history.pop()
  }

  /** Drops the configurations that were superseded by one at or before the commit index `index`. */
  commitThrough(index: LogIndex): void {
    while ((this.#history[1]?.index ?? Infinity) <= index) this.#history.shift()
  }

  reset(index: LogIndex, config: RaftConfig): void {
    this.#history = [{ index, config }]
  }
}
