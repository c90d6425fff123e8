import { z } from 'zod'
import { rpc } from '#node/core/network/messages.ts'
import { actorSchema } from '#util/actor.ts'
import { commandIdSchema, text } from '#util/id-schemas.ts'
import { commandResultSchema } from './outcome.ts'

const index = z.int().min(0)

/** Commits a command. A node that is not the primary responds with `no-primary` and `data.primary`. */
export const proposeRpc = rpc('propose', {
  // Only `kind` is checked here. The other fields of the body are validated later, by that command's schema.
  request: z.object({
    id: commandIdSchema,
    actor: actorSchema.optional(),
    body: z.looseObject({ kind: text() }),
    timeoutMs: z.int().min(1).max(60_000),
  }),
  response: z.object({ result: commandResultSchema, index }),
})

/** Returns the index that a voter must apply before it serves a linearizable read (ReadIndex). */
export const readIndexRpc = rpc('read-index', { request: z.object({}), response: z.object({ index }) })

/** Runs a query on a voter. `isLinearizable` makes it a linearizable read. */
export const voterQueryRpc = rpc('voter-query', {
  request: z.object({ query: z.looseObject({ kind: text() }), isLinearizable: z.boolean() }),
  response: z.object({ value: z.unknown() }),
})

/** The RPCs of this module. */
export const logRpcs = [proposeRpc, readIndexRpc, voterQueryRpc]
