import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterEvent } from '#node/ops/monitoring/event.ts'
import { isNetworkError, type ClusterClient } from './client.ts'
import { CliError } from './errors.ts'

/**
 * A stream that is silent for this long is treated as lost. Nodes send a keep-alive comment every 15 seconds.
 */
const idleTimeoutMs = 40_000
const retryPauseMs = 1_000
/**
 * Cluster events with the same text within this window are shown once, because after a failover the next node
 * reports the same event with a different timestamp.
 */
const deduplicationWindowMs = 10_000

/**
 * Yields each message of a server-sent event stream, until the stream ends.
 * @throws CliError if the idle timeout expires.
 */
async function* readSseMessages(body: NonNullable<Response['body']>): AsyncGenerator<string> {
  const idle = new AbortController()
  using timer = setTimeout(() => idle.abort(new CliError('the node is silent')), idleTimeoutMs)
  let rest = ''
  for await (const text of body.pipeThrough(new TextDecoderStream(), { signal: idle.signal })) {
    timer.refresh()
    const blocks = (rest + text).split('\n\n')
    rest = blocks.pop()!
    yield* blocks
  }
}

/**
 * Streams cluster events forever, failing over between nodes.
 * @throws CliError if the first node is unreachable.
 */
export async function followEvents(
  client: ClusterClient,
  onEvent: (event: ClusterEvent) => void,
): Promise<never> {
  let last: ClusterEvent | null = null
  const recent = new Map<string, number>()
  const emit = (event: ClusterEvent): void => {
    last = event
    const atMs = Date.parse(event.at)
    const isKnown = atMs - (recent.get(event.sentence) ?? -Infinity) < deduplicationWindowMs
    for (const [sentence, seenAtMs] of recent)
      if (atMs - seenAtMs > deduplicationWindowMs) recent.delete(sentence)
    recent.set(event.sentence, atMs)
    if (!isKnown) onEvent(event)
  }
  await client.fetchStatus()
  for (;;) {
    try {
      await streamFromNode(client, last, emit)
    } catch (error) {
      if (!(error instanceof CliError) && !isNetworkError(error)) throw error
    }
    client.failOver()
    await sleep(retryPauseMs)
  }
}

/** Streams events from the current node until it closes the stream. */
async function streamFromNode(
  client: ClusterClient,
  last: ClusterEvent | null,
  emit: (event: ClusterEvent) => void,
): Promise<void> {
  const headers = { accept: 'text/event-stream', ...(last !== null && { 'last-event-id': last.at }) }
  const response = await client.getStream('/api/cluster/events?limit=200', {
    headers,
    timeoutMs: 2 ** 31 - 1,
  })
  // Refreshes the failover list: nodes may have joined.
  await client.fetchStatus()
  if (response.body === null) return
  for await (const block of readSseMessages(response.body)) {
    const data = /^data: (.*)$/m.exec(block)?.[1]
    if (data !== undefined) emit(JSON.parse(data) as ClusterEvent)
  }
}
