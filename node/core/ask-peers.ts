import type { Core } from './core.ts'
import type { Rpc } from './network/messages.ts'

/** Short, because staff wait for the responses. */
const requestTimeoutMs = 2_000

/** Sends a request to all live peers. Returns their responses, with null for each that does not respond. */
export function askPeers<Request, Response>(
  { failureDetector, rpc }: Pick<Core, 'failureDetector' | 'rpc'>,
  kind: Rpc<Request, Response>,
  request: NoInfer<Request>,
): Promise<(Response | null)[]> {
  const options = { timeoutMs: requestTimeoutMs }
  return Promise.all(failureDetector.livePeers().map((id) => rpc.tryRequest(id, kind, request, options)))
}
