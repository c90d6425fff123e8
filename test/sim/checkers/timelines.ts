/**
 * Checks shops restored from a common history (P13): no order or event number is reused, and no feed reader
 * silently misses an event.
 */

/** An event as a reader gets it. `orderNumber` is null for other events and for refused orders. */
export type FeedEntry = {
  readonly id: string
  readonly type: string
  readonly subject: string
  readonly orderNumber: string | null
}
/** All events after a cursor, or the `fork` field of an `other-timeline` error. */
export type FeedResponse = { readonly events: readonly FeedEntry[] } | { readonly fork: string | null }

/** Read access to the event feed of the original shop or a restored one. */
export type TimelineProbe = {
  readonly name: string
  /** `after` is null for the whole feed. */
  read(after: string | null): Promise<FeedResponse>
}

/** A reader that has read the feed of `from` through `cursor` continues at `to`. */
type Resumption = {
  readonly from: string
  readonly to: string
  readonly cursor: string
  readonly response: FeedResponse
}
/** The feeds of all shops, and the responses to readers that moved between them. */
export type TimelineRecord = {
  readonly feeds: { readonly [shop: string]: readonly FeedEntry[] }
  readonly resumptions: readonly Resumption[]
}

/**
 * Reads each feed, then moves a reader between each pair of shops: from the newest event, and from the last
 * common one.
 */
export async function recordTimelines(shops: readonly TimelineProbe[]): Promise<TimelineRecord> {
  const feeds: { [shop: string]: readonly FeedEntry[] } = {}
  for (const shop of shops) {
    const response = await shop.read(null)
    if (!('events' in response)) throw new Error(`the feed of ${shop.name} can't be read from its start`)
    feeds[shop.name] = response.events
  }
  const resumptions: Resumption[] = []
  for (const [from, events] of Object.entries(feeds))
    for (const to of shops.filter(({ name }) => name !== from)) {
      const ids = new Set(feeds[to.name]?.map(({ id }) => id))
      for (const event of [events.at(-1), events.findLast(({ id }) => ids.has(id))])
        if (event !== undefined)
          resumptions.push({ from, to: to.name, cursor: event.id, response: await to.read(event.id) })
    }
  return { feeds, resumptions }
}

function findAmbiguities(what: string, pairs: readonly (readonly [string, string])[]): string[] {
  return [...Map.groupBy(pairs, ([name]) => name)].flatMap(([name, group]) => {
    const meanings = new Set(group.map(([, meaning]) => meaning))
    return meanings.size === 1 ? [] : [`${what} ${name} means ${[...meanings].join(' and ')}`]
  })
}

const describe = ({ id, type, subject }: FeedEntry): string => `${id} ${type} ${subject}`

function checkResumption({ feeds }: TimelineRecord, { from, to, cursor, response }: Resumption): string[] {
  const through = (shop: string, id: string): string[] =>
    (feeds[shop] ?? []).filter((event) => Number(event.id) <= Number(id)).map(describe)
  const reader = `a reader of ${from} at ${cursor}`
  const isCommon = (id: string): boolean => through(from, id).join() === through(to, id).join()
  if ('events' in response) {
    const seen = [...through(from, cursor), ...response.events.map(describe)]
    // The shop may have written more since its feed was recorded.
    const isComplete = (feeds[to] ?? []).every((event, position) => seen[position] === describe(event))
    return isComplete ? [] : [`${reader} continues at ${to} without an error, and has other events`]
  }
  if (isCommon(cursor) && feeds[to]?.some(({ id }) => id === cursor) === true)
    return [`${reader} is refused at ${to}, which has the same events`]
  if (response.fork === null || isCommon(response.fork)) return []
  return [`${reader} is sent to ${response.fork} at ${to}, before which the two feeds differ`]
}

/** Returns one sentence per violation. */
export function checkTimelines(record: TimelineRecord): string[] {
  const events = Object.values(record.feeds).flat()
  const orders = events.flatMap(({ orderNumber, subject }) =>
    orderNumber === null ? [] : [[orderNumber, subject] as const],
  )
  return [
    ...findAmbiguities('order number', orders),
    ...findAmbiguities(
      'event',
      events.map(({ id, type, subject }) => [id, `${type} ${subject}`] as const),
    ),
    ...record.resumptions.flatMap((resumption) => checkResumption(record, resumption)),
  ]
}
