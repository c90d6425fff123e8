/**
 * Corruptions of a history that each violate one guarantee about the catalog, nodes, access control or
 * liveness.
 */

import type { Attempt } from '#test/chaos/history.ts'
import {
  isFinal,
  isAttempt,
  isFullView,
  isPlaced,
  findIndexes,
  replaceOne,
  type CorruptionCase,
  type FinalProducts,
  type FinalProgram,
  type FinalViews,
  type Corruption,
  type ViewLine,
} from './corruptions.ts'

const isBrowse = isAttempt(({ kind, outcome }) => kind === 'catalog.list' && outcome === 'ok')

export const catalogCorruptions: CorruptionCase[] = [
  {
    what: 'a version of a product has two prices',
    guarantee: 'P7',
    words: /costs/,
    corrupt: replaceOne(isBrowse, (line) => ({
      ...line,
      output: {
        ...line.output,
        products: (line.output.products ?? []).map((product) => ({
          ...product,
          amount: product.amount + 1,
        })),
      },
    })),
  },
  {
    what: 'a catalog change was applied twice',
    guarantee: 'P1',
    words: /was applied in version/,
    corrupt: replaceOne(isBrowse, (line) => ({
      ...line,
      output: {
        ...line.output,
        products: (line.output.products ?? []).map((product) => ({
          ...product,
          version: product.version + 500,
        })),
      },
    })),
  },
  {
    what: 'a refused catalog change was applied',
    guarantee: 'P1',
    words: /was refused/,
    corrupt: (lines) => {
      const last = lines.findLast(
        isAttempt(({ kind, outcome }) => kind === 'product.put' && outcome === 'ok'),
      )
      if (last === undefined) return false
      lines.forEach((line, index) => {
        if (line.type === 'attempt' && line.operation === last.operation)
          lines[index] = { ...line, outcome: 'fail', status: 503, problem: 'no-primary' }
      })
      const seen = last.output.products ?? []
      const browse = findIndexes(lines, isBrowse)
      const place = browse.find((index) => (lines[index] as Attempt).returnedMs > last.returnedMs)
      if (place === undefined) return false
      const line = lines[place] as Attempt
      lines[place] = { ...line, output: { ...line.output, products: seen } }
      return true
    },
  },
  {
    what: 'a conditional write overwrote a version that its author had not seen',
    guarantee: 'P1',
    words: /was to follow/,
    corrupt: (lines) => {
      const changes = findIndexes(
        lines,
        isAttempt(({ outcome, input }) => outcome === 'ok' && input.amount !== undefined),
      )
      for (const place of changes.toReversed()) {
        const line = lines[place] as Attempt
        const before = changes.filter((other) => other < place).map((other) => lines[other] as Attempt)
        const same = before.filter(({ input }) => input.handle === line.input.handle)
        if (same.length < 2) continue
        const input = { ...line.input, ifMatch: same.at(-2)?.output.products?.[0]?.version ?? 0 }
        lines.forEach((one, index) => {
          if (one.type === 'attempt' && one.operation === line.operation) lines[index] = { ...one, input }
        })
        return true
      }
      return false
    },
  },
  {
    what: 'a client gets an older catalog version than it has already seen',
    guarantee: 'P7',
    words: /served version .* had seen/,
    corrupt: replaceOne(isBrowse, (line) => ({
      ...line,
      input: { seenVersion: (line.output.version ?? 0) + 1 },
    })),
  },
  {
    what: 'a product is older than the version that the client saw',
    guarantee: 'P7',
    words: /showed/,
    corrupt: (lines) => {
      const browses = findIndexes(lines, isBrowse)
      const [first] = browses
      const later = browses.find((place) => {
        const one = lines[first ?? 0] as Attempt
        const other = lines[place] as Attempt
        return one.output.products?.some(
          ({ handle, version }) =>
            (other.output.products?.find((product) => product.handle === handle)?.version ?? 0) > version,
        )
      })
      if (first === undefined || later === undefined) return false
      const old = lines[first] as Attempt
      const line = lines[later] as Attempt
      const version = line.output.version ?? 0
      const output = { version, products: old.output.products ?? [] }
      // The write's own response still shows the new version.
      lines[later] = { ...line, input: { seenVersion: version }, output }
      return true
    },
  },
  {
    what: 'the catalog version of a node decreases',
    guarantee: 'P7',
    words: /went from version/,
    corrupt: (lines) => {
      const place = findIndexes(lines, (line): line is ViewLine => line.type === 'view').at(-1)
      if (place === undefined) return false
      const view = lines[place] as ViewLine
      lines[place] = { ...view, catalog: { version: 0, digest: 'digest 0' } }
      return view.catalog.version > 0
    },
  },
  {
    what: 'two nodes have different catalogs at the same version',
    guarantee: 'P7',
    words: /another digest/,
    corrupt: replaceOne(
      (line): line is ViewLine => line.type === 'view',
      (line) => ({ ...line, catalog: { ...line.catalog, digest: 'other' } }),
    ),
  },
  {
    what: 'an acknowledged change is lost in the end',
    guarantee: 'P1',
    words: /in the end/,
    corrupt: replaceOne(isFinal<FinalProducts>('products'), (line) => ({
      ...line,
      products: line.products.map((product) => ({ ...product, version: product.version - 1 })),
    })),
  },
]

export const nodeCorruptions: CorruptionCase[] = [
  {
    what: 'a term has two primaries',
    guarantee: 'P1',
    words: /are primary of term/,
    corrupt: replaceOne(
      (line): line is ViewLine => line.type === 'view',
      (line) => ({ ...line, primary: 'n9' }),
    ),
  },
  {
    what: 'a node exits unexpectedly',
    guarantee: 'P9',
    words: /exited unexpectedly/,
    corrupt: (lines) => {
      lines.push({ type: 'exit', node: 'n1', code: 1, signal: null, expected: false, atMs: 100 })
      return true
    },
  },
  {
    what: 'catalogs differ in the end',
    guarantee: 'P7',
    words: /catalogs/,
    corrupt: replaceOne(isFinal<FinalViews>('views'), (line) => ({
      ...line,
      views: line.views.map((view, index) =>
        index === 0 ? { ...view, catalog: { version: 1, digest: 'other' } } : view,
      ),
    })),
  },
  {
    what: 'order tables differ in the end',
    guarantee: 'P2',
    words: /order tables/,
    corrupt: replaceOne(isFinal<FinalViews>('views'), (line) => ({
      ...line,
      views: line.views.map((view, index) =>
        index === 0 ? { ...view, orders: { count: 0, digest: '' } } : view,
      ),
    })),
  },
  {
    what: 'an image is lost',
    guarantee: 'P12',
    words: /1 of 9 images/,
    corrupt: (lines) =>
      lines.push({ type: 'final', of: 'images', node: 'n1', count: 9, unreadable: ['/a'], atMs: 1 }) > 0,
  },
  {
    what: 'the cluster never recovers',
    guarantee: 'progress',
    words: /n1 does not settle/,
    corrupt: (lines) => {
      lines.push({ type: 'final', of: 'stuck', why: 'n1 does not settle', isTimeout: true, atMs: 1 })
      return true
    },
  },
]

export const accessCorruptions: CorruptionCase[] = [
  {
    what: 'a request gets status 500',
    guarantee: 'P9',
    words: /got 500/,
    corrupt: replaceOne(isBrowse, (line) => ({
      ...line,
      status: 500,
      outcome: 'unknown',
      output: { detail: 'x' },
    })),
  },
  {
    what: 'a user sees another user’s cart',
    guarantee: 'P10',
    words: /the data of/,
    corrupt: replaceOne(isAttempt(isFullView), (line) => ({
      ...line,
      input: { ...line.input, user: 'somebody else' },
    })),
  },
  {
    what: 'a revoked session is accepted',
    guarantee: 'P10',
    words: /revoked session/,
    corrupt: (lines) => {
      const like = lines.find(isBrowse)
      if (like === undefined) return false
      const input = { user: 'a1', key: 'token 1' }
      lines.push({ ...like, kind: 'logout', operation: 9_001, input, calledMs: 1, returnedMs: 2 })
      // After all faults.
      const off = { type: 'attempt', kind: 'session', operation: 9_002, input } as const
      const atMs = 1e7
      lines.push({ ...like, kind: 'logout', operation: 9_001, input, calledMs: atMs, returnedMs: atMs + 1 })
      lines.push({ ...like, ...off, calledMs: atMs + 5_000, returnedMs: atMs + 5_001 })
      return true
    },
  },
]

/** A time after all faults. */
const laterMs = 1e6

export const progressCorruptions: CorruptionCase[] = [
  {
    what: 'a live node does not show the catalog',
    guarantee: 'latency',
    words: /a read of the catalog at live n1/,
    corrupt: replaceOne(isBrowse, (line) => ({
      ...line,
      node: 'n1',
      status: null,
      outcome: 'unknown',
      output: {},
    })),
  },
  {
    what: 'cart changes take too long',
    guarantee: 'latency',
    words: /cart changes took too long/,
    corrupt: (lines) => {
      const changes = findIndexes(
        lines,
        isAttempt(({ kind }) => kind === 'cart.add'),
      )
      for (const place of changes.slice(0, 4)) {
        const line = lines[place] as Attempt
        const calledMs = line.calledMs + laterMs
        lines.push({
          ...line,
          operation: line.operation + 5_000,
          process: 'slow',
          calledMs,
          returnedMs: calledMs + 2_100,
        })
      }
      return changes.length >= 4
    },
  },
  {
    what: 'an order is not accepted in time',
    guarantee: 'latency',
    words: /was not accepted for/,
    corrupt: replaceOne(isAttempt(isPlaced), (line) => ({
      ...line,
      calledMs: line.calledMs + laterMs,
      returnedMs: line.returnedMs + laterMs + 2_100,
    })),
  },
]

/** Changes the events that a consumer received. */
const corruptEvents =
  (change: (received: FinalProgram['received']) => FinalProgram['received']): Corruption =>
  (lines, random) => {
    const place = random.pick(findIndexes(lines, isFinal<FinalProgram>('program')))
    const line = lines[place] as FinalProgram
    lines[place] = { ...line, received: change(line.received) }
    return line.received.length > 1
  }

export const eventCorruptions: CorruptionCase[] = [
  {
    what: 'an event consumer misses an order',
    guarantee: 'P11',
    words: /knows it as undefined/,
    corrupt: corruptEvents((received) => received.slice(1)),
  },
  {
    what: 'an event consumer receives an order that does not exist',
    guarantee: 'P11',
    words: /which does not exist/,
    corrupt: corruptEvents((received) => [...received, { id: 1_000, order: 'o1', status: 'placed' }]),
  },
  {
    what: 'an event consumer receives an order’s events in the wrong sequence',
    guarantee: 'P11',
    words: /received event 0 after/,
    corrupt: corruptEvents((received) => received.flatMap((event) => [event, { ...event, id: 0 }])),
  },
]
