import { SoukError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'
import { overloaded } from '#util/timing.ts'
import type { TableRequest } from './thread.ts'

/** The time limit of a call, including its wait for earlier calls. */
const timeoutMs = 120_000

const thread = new Thread<TableRequest, unknown>(new URL('./thread.ts', import.meta.url), {
  idleMs: 5_000,
  resourceLimits: { maxOldGenerationSizeMb: 1_024 },
})

/**
 * Runs a request on the thread of `thread.ts`. Requests run one at a time.
 * @throws `too-large` if it needs too much memory, or `overloaded` if it gets too little time
 */
export async function callThread<Response>(request: TableRequest): Promise<Response> {
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    return (await thread.call(request, signal)) as Response
  } catch (cause) {
    // The thread has a low priority, and the limits of a workbook need far less time on an idle node.
    if (signal.aborted)
      throw overloaded('the node was too busy to read the file in time; try again, or save it as CSV UTF-8')
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw cause
    throw new SoukError('too-large', 'the workbook is too large; save it as CSV UTF-8', {}, { cause })
  }
}
