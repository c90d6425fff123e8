/**
 * Validates and applies Yjs updates. Each Yjs struct (item) of a cart sets one key of a top-level map, so an
 * update can be checked before Yjs applies it.
 */

import { sumBy } from 'es-toolkit/math'
import * as Y from 'yjs'
import { SoukError, assert } from '#util/errors.ts'
import { sha256 } from './hash.ts'
import { mapNames, parseOperation, type Operation, type MapName } from './operations.ts'

/**
 * The most Yjs structs accepted in an update. A valid update reaches the 1 MiB size limit before it has this
 * many.
 */
const structsMax = 40_000
const clientIdMax = 0xffff_ffff
/** The size of a Yjs update without structs and deletions. */
export const emptyUpdateSizeBytes = 2

/** A validated Yjs update with its parsed operations. */
export type CheckedUpdate = {
  /** Distinct operations, each validated in isolation. */
  readonly operations: readonly Operation[]
  /** The clock ranges, per Yjs client, that the update covers. `to` is exclusive. */
  readonly ranges: readonly { readonly client: number; readonly from: number; readonly to: number }[]
  /**
   * Whether the update deletes Yjs items. That is valid in a full state: Yjs deletes one copy if two replicas
   * wrote the same key.
   */
  readonly hasDeletions: boolean
  readonly update: Uint8Array
}

/** Creates an empty Yjs document. Yjs adds each root map at its first use, and most carts use only one. */
export function newDocument(): Y.Doc {
  // If two replicas write the same key, Yjs deletes one of the two items. `gc: false` keeps the deleted
  // item's content, so that both items can still be validated as operations. The fixed guid stops Yjs from
  // drawing a random one.
  return new Y.Doc({ gc: false, guid: 'cart' })
}

/**
 * Returns a Yjs client id that `doc` has not seen, preferably `wanted`. Reusing an id makes replicas diverge.
 */
export function unusedClientId(doc: Y.Doc, wanted: number): number {
  let clientId = wanted >>> 0
  while (doc.store.clients.has(clientId)) {
    clientId = sha256(Buffer.from(`client ${clientId}`)).readUInt32BE(0)
  }
  return clientId
}

/**
 * Returns the Yjs client id for `successor`, the document that replaces `before`. That is the client id of
 * `before`, unless a peer has also written under that id.
 */
export function chooseClientId(successor: Y.Doc, before: Y.Doc): number {
  const isOurs = Y.getState(successor.store, before.clientID) === Y.getState(before.store, before.clientID)
  return isOurs ? before.clientID : unusedClientId(successor, before.clientID)
}

function invalidUpdate(what: string, cause?: unknown): SoukError {
  return new SoukError('invalid-request', `not a valid cart update: ${what}`, {}, { cause })
}

function isMapName(name: unknown): name is MapName {
  return (mapNames as readonly unknown[]).includes(name)
}

type Decoded = ReturnType<typeof Y.decodeUpdate>

function decode(update: Uint8Array): Decoded {
  try {
    return Y.decodeUpdate(update)
  } catch (error) {
    // Any decoder error (TypeError, RangeError from deep nesting) means malformed input.
    throw invalidUpdate('not a Yjs update', error)
  }
}

function toOperation(struct: Decoded['structs'][number]): Operation {
  if (!(struct instanceof Y.Item) || !(struct.content instanceof Y.ContentAny)) throw invalidUpdate('struct')
  const { origin, rightOrigin, parent, parentSub, content } = struct
  const map: unknown = parent
  if (origin !== null || rightOrigin !== null || !isMapName(map) || parentSub === null)
    throw invalidUpdate('struct position')
  if (content.arr.length !== 1) throw invalidUpdate('content')
  try {
    return parseOperation(map, parentSub, content.arr[0])
  } catch (error) {
    throw error instanceof SoukError ? error : invalidUpdate('value', error)
  }
}

/**
 * Validates an update and parses its structs as operations, without applying it.
 * @throws `invalid-request`
 */
export function checkUpdate(update: Uint8Array): CheckedUpdate {
  const { structs, ds } = decode(update)
  if (structs.length > structsMax) throw invalidUpdate('too many structs')
  // An empty update must be exactly two bytes. This rejects Yjs's v2 encoding, which would decode as an empty
  // v1 update with trailing bytes.
  if (structs.length === 0 && (ds.clients.size > 0 || update.length !== emptyUpdateSizeBytes))
    throw invalidUpdate('empty')
  const operations = new Map<string, Operation>()
  const ranges: { client: number; from: number; to: number }[] = []
  for (const struct of structs) {
    const operation = toOperation(struct)
    const name = `${operation.map}${operation.key}`
    if ((operations.get(name)?.value ?? operation.value) !== operation.value)
      throw invalidUpdate('two values for one key')
    operations.set(name, operation)
    const { client, clock } = struct.id
    if (client > clientIdMax) throw invalidUpdate('client')
    const range = ranges.at(-1)
    if (range?.client === client && range.to === clock) range.to += 1
    else ranges.push({ client, from: clock, to: clock + 1 })
  }
  return { operations: [...operations.values()], ranges, hasDeletions: ds.clients.size > 0, update }
}

/** Returns whether the document already has every struct of the update. */
export function hasAll(doc: Y.Doc, checked: CheckedUpdate): boolean {
  return checked.ranges.every(({ client, to }) => Y.getState(doc.store, client) >= to)
}

function hasPending(doc: Y.Doc): boolean {
  return doc.store.pendingStructs !== null || doc.store.pendingDs !== null
}

/**
 * Applies the update to a copy of `doc` (null: an empty document). Returns null if the update depends on
 * missing structs.
 * @throws `invalid-request`
 */
export function applyToScratch(doc: Y.Doc | null, checked: CheckedUpdate): Y.Doc | null {
  const scratch = newDocument()
  try {
    if (doc !== null) Y.applyUpdate(scratch, Y.encodeStateAsUpdate(doc))
    Y.applyUpdate(scratch, checked.update)
  } catch (error) {
    throw invalidUpdate('Yjs can’t apply it', error)
  }
  return hasPending(scratch) ? null : scratch
}

/**
 * Returns whether the update only appends: it has no deletions or duplicate keys, and continues the clocks of
 * other Yjs clients without a gap. If its keys are also new, which the caller checks, it can be applied in
 * place. A null `doc` is empty.
 */
export function isAppending(doc: Y.Doc | null, { operations, ranges, hasDeletions }: CheckedUpdate): boolean {
  const structs = sumBy(ranges, ({ from, to }) => to - from)
  if (hasDeletions || operations.length !== structs) return false
  const nextClocks = new Map<number, number>()
  return ranges.every(({ client, from, to }) => {
    const isNext = from === (nextClocks.get(client) ?? (doc === null ? 0 : Y.getState(doc.store, client)))
    nextClocks.set(client, to)
    return isNext && client !== doc?.clientID
  })
}

/** Applies an update in place. Requires `isAppending`. */
export function append(doc: Y.Doc, checked: CheckedUpdate): void {
  Y.applyUpdate(doc, checked.update)
  assert(!hasPending(doc), 'an appended update has no missing dependencies')
  checkPresent(doc, checked.operations)
}

/**
 * Checks that the document has every operation with its original value.
 * @throws `invalid-request`
 */
export function checkPresent(doc: Y.Doc, operations: Iterable<Operation>): void {
  for (const operation of operations) {
    if (doc.getMap(operation.map).get(operation.key) !== operation.value)
      throw invalidUpdate('it changes or deletes a recorded operation')
  }
}

/** Writes operations, which must be new, in one Yjs transaction and returns its update. */
export function writeOperations(doc: Y.Doc, operations: readonly Operation[]): Uint8Array {
  let written: Uint8Array | null = null
  const remember = (update: Uint8Array): void => {
    written = update
  }
  doc.on('update', remember)
  doc.transact(() => {
    for (const operation of operations) doc.getMap(operation.map).set(operation.key, operation.value)
  })
  doc.off('update', remember)
  return written ?? Y.encodeStateAsUpdate(newDocument())
}
