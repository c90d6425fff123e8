import { z } from 'zod'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import { succeeded } from '../../core/log/outcome.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import type { EventTable } from './events-table.ts'

/** The `shop.db` tables available to the event feed. */
export type FeedRows = OrderRows & { readonly events: EventTable }

const bodies = {
  /** Makes all voters start numbering events at this log index. */
  'feed.begin': z.object({}) as z.ZodType<object>,
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The log commands of the event feed. */
export const feedCommands: CommandRules<keyof typeof bodies, FeedRows> = {
  'feed.begin': {
    level: 8,
    body: bodies['feed.begin'],
    apply: ({ events }) => {
      if (!events.isStarted()) events.start()
      return succeeded(null)
    },
  },
}
