import { z } from 'zod'
import type { RaftMessage } from '#node/core/raft/types.ts'
import { text } from '#util/id-schemas.ts'

const index = z.int().min(0)
const term = z.int().min(0)

const logEntrySchema = z.object({
  index: z.int().min(1),
  term,
  kind: z.enum(['command', 'config', 'noop']),
  data: text().max(4 * 1024 * 1024),
})
/** Validates Raft messages received from peers. */
export const raftMessageSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('pre-vote'), term, lastIndex: index, lastTerm: term }),
  z.object({ kind: z.literal('pre-vote-reply'), term, granted: z.boolean() }),
  z.object({ kind: z.literal('vote'), term, lastIndex: index, lastTerm: term, transfer: z.boolean() }),
  z.object({ kind: z.literal('vote-reply'), term, granted: z.boolean() }),
  z.object({
    kind: z.literal('append'),
    term,
    previousIndex: index,
    previousTerm: term,
    entries: z.array(logEntrySchema).max(10_000),
    commitIndex: index,
    round: index,
  }),
  z.object({
    kind: z.literal('append-reply'),
    term,
    ok: z.boolean(),
    matchIndex: index,
    conflictIndex: index,
    conflictTerm: term,
    round: index,
  }),
  z.object({ kind: z.literal('heartbeat'), term, commitIndex: index, round: index }),
  z.object({ kind: z.literal('heartbeat-reply'), term, round: index, lastIndex: index }),
  z.object({ kind: z.literal('timeout-now'), term }),
]) satisfies z.ZodType<RaftMessage>
