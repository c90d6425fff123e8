import { pickBy } from 'es-toolkit/object'
import { isEqual } from 'es-toolkit/predicate'
import type { Core } from '#node/core/core.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { MemberId } from '#util/ids.ts'
import { getPeerHost, listPublicAddresses } from './choose.ts'
import type { AddressRecord, Delegation } from './port.ts'

/** The member at an address. The id tells it from a later member with the same name. */
type Owner = { readonly id: MemberId; readonly node: string }

/** What a node keeps across restarts, so that it can answer while the parent zone can't be asked. */
export type StoredAddresses = {
  readonly zone: string
  /**
   * The latest delegation that had an address. It outlives its deletion, because resolvers keep asking the
   * hosts until their cached copy expires.
   */
  readonly delegation: Delegation | null
  /** The member that was last seen at each address. */
  readonly owners: Readonly<Record<string, Owner>>
  /** For each address whose record was deleted, when the last cached copy expires, in Unix milliseconds. */
  readonly expiriesMs: Readonly<Record<string, number>>
}

/** The balancer's row in `local.db`. */
export type AddressRows = {
  readonly hostAddresses: { get(): StoredAddresses | null; set(stored: StoredAddresses): void }
}

/** An address of a removed member, or one that a member has left, at which resolvers may still look for the shop. */
export type FormerHost = {
  readonly address: string
  readonly node: string
  /** The names that still have a record with the address. */
  readonly names: readonly string[]
  /** When the deleted records have expired. Null while a record exists. */
  readonly expiresAtMs: number | null
}

function listRecords(delegation: Delegation | null): AddressRecord[] {
  return delegation === null ? [] : [...delegation.records, ...delegation.fixedRecords]
}

/** Returns `read`, with what `earlier` says about the names that could not be read this time. */
function fillUnread(read: Delegation, earlier: Delegation | null): Delegation {
  const isUnread = (name: string): boolean => read.unreadNames.includes(name)
  return {
    ...read,
    balancedNames: [...read.balancedNames, ...(earlier?.balancedNames.filter(isUnread) ?? [])],
    fixedRecords: [
      ...read.fixedRecords,
      ...(earlier?.fixedRecords.filter(({ name }) => isUnread(name)) ?? []),
    ],
  }
}

/** Knows the hosts' public addresses, and which member is at each. */
export class AddressBook {
  readonly #core: Core<unknown, AddressRows>
  #stored: StoredAddresses

  constructor(core: Core<unknown, AddressRows>, zone: string) {
    this.#core = core
    const stored = core.stores.local.hostAddresses.get()
    this.#stored = stored?.zone === zone ? stored : { zone, delegation: null, owners: {}, expiriesMs: {} }
  }

  get delegation(): Delegation | null {
    return this.#stored.delegation
  }

  /** Returns the addresses of the name servers. */
  listDelegated(): string[] {
    return [...new Set(this.delegation?.records.map(({ address }) => address))]
  }

  /** Returns the public addresses of all hosts. A member without capacity serves no shoppers. */
  list(): string[] {
    const serving = this.#core.members.list().filter(({ capacity }) => capacity > 0)
    return listPublicAddresses(this.listDelegated(), serving.map(getPeerHost))
  }

  /** Returns the member at an address, or null if none is known or the member was removed. */
  findMember(address: string): Owner | null {
    const owner = this.#stored.owners[address]
    return owner !== undefined && this.#core.members.get(owner.id) !== null ? owner : null
  }

  /** Returns the addresses that the operator must not give up yet. */
  listFormerHosts(): FormerHost[] {
    const { delegation, owners, expiriesMs } = this.#stored
    const nowMs = this.#core.clusterTime.calendarMs()
    const current = [...this.listDelegated(), ...this.#core.members.list().map(getPeerHost)]
    return Object.entries(owners).flatMap(([address, { node }]) => {
      const names = listRecords(delegation).flatMap((record) =>
        record.address === address ? record.name : [],
      )
      const expiresAtMs = names.length > 0 ? null : (expiriesMs[address] ?? 0)
      const isInUse = expiresAtMs === null || expiresAtMs > nowMs
      const hasMoved = expiresAtMs !== null && !current.includes(address)
      return isInUse && (hasMoved || this.findMember(address) === null)
        ? [{ address, node, names, expiresAtMs }]
        : []
    })
  }

  /** Takes over what the parent zone says now, and notes when the records that it has lost expire. */
  setDelegation(read: Delegation): void {
    if (read.records.length === 0) return
    const delegation = fillUnread(read, this.delegation)
    const nowMs = this.#core.clusterTime.calendarMs()
    const expiriesMs = pickBy({ ...this.#stored.expiriesMs }, (atMs) => atMs > nowMs) as Record<
      string,
      number
    >
    const current = listRecords(delegation)
    for (const { name, address, ttlSeconds } of listRecords(this.delegation))
      if (!current.some((record) => record.name === name && record.address === address))
        expiriesMs[address] = Math.max(expiriesMs[address] ?? 0, nowMs + ttlSeconds * 1_000)
    this.#store({ ...this.#stored, delegation, expiriesMs })
  }

  /**
   * Notes which members are at which addresses: a member is at its peer address, and wherever a probe has
   * found it. Addresses that no record and no member has any more are forgotten.
   */
  setOwners(sightings: readonly { readonly address: string; readonly node: string }[]): void {
    const { members } = this.#core
    const peers = members.list().map((member) => ({ address: getPeerHost(member), node: member.node }))
    const owners = { ...this.#stored.owners }
    for (const { address, node } of [...peers, ...sightings]) {
      const member = members.list().find((one) => one.node === node)
      if (member !== undefined) owners[address] = { id: member.id, node }
    }
    const recorded = listRecords(this.delegation).map(({ address }) => address)
    const kept = new Set([...this.list(), ...recorded, ...Object.keys(this.#stored.expiriesMs)])
    this.#store({
      ...this.#stored,
      owners: Object.fromEntries(Object.entries(owners).filter(([address]) => kept.has(address))),
    })
  }

  #store(next: StoredAddresses): void {
    if (isEqual(next, this.#stored)) return
    this.#stored = next
    try {
      this.#core.stores.local.hostAddresses.set(next)
    } catch (error) {
      // A node with a full disk keeps answering from memory. The full disk is reported elsewhere.
      if (!isDiskFull(error)) throw error
    }
  }
}
