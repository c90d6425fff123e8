import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { followEvents } from '#cli/follow.ts'
import { print } from '#cli/terminal.ts'
import type { ClusterEvent } from '#node/ops/monitoring/event.ts'
import { Temporal } from '#util/temporal.ts'

/**
 * How many cluster events to request. A node retains at most this many, so the request returns all of them.
 */
const limit = 200

function formatEvent({ at, sentence }: ClusterEvent): string {
  const localTime = Temporal.Instant.from(at).toZonedDateTimeISO(Temporal.Now.timeZoneId()).toPlainDateTime()
  return `${localTime.toString({ smallestUnit: 'second' }).replace('T', ' ')}  ${sentence}`
}

/** `souk events`: prints or follows cluster events. */
export const command = defineCommand({
  summary: 'show recent cluster events',
  details: 'With --follow, it fails over to another node if the connection is lost.',
  examples: ['souk events', 'souk events -f'],
  operands: [],
  flags: { ...clusterFlags, follow: { help: 'stream new events until interrupted', short: 'f' } },
  async run({ flags }) {
    const client = ClusterClient.fromFlags(flags)
    if (flags.follow)
      return await followEvents(client, (event) =>
        print(flags.json ? JSON.stringify(event) : formatEvent(event)),
      )
    const { items } = await client.getJson<{ readonly items: readonly ClusterEvent[] }>(
      `/api/cluster/events?limit=${limit}`,
    )
    return { json: items, text: items.map(formatEvent).join('\n') }
  },
})
