import { createServer } from 'node:net'
import { getErrorCode, CliError } from '#cli/errors.ts'
import { poll } from '#cli/wait.ts'
import { listNodes, type ClusterRecord, type LocalNode } from './directory.ts'
import { livePid } from './process.ts'

const host = '127.0.0.1'
/**
 * How long to wait for a port to become free. The kernel may take a second to close a killed process's
 * sockets.
 */
const releaseWaitMs = 3_000

type Port = { readonly port: number; readonly use: string }

/**
 * Checks that the ports of nodes about to start are free.
 * @throws CliError listing each unavailable port and its purpose.
 */
export async function checkPorts(
  directory: string,
  record: ClusterRecord,
  nodes: readonly LocalNode[],
): Promise<void> {
  const wanted = nodes.flatMap(({ name, httpPort, p2pPort }): Port[] => [
    { port: httpPort, use: `HTTP of ${name}` },
    { port: p2pPort, use: `libp2p of ${name}` },
  ])
  // Check the shop's port only if no node is running, because all running nodes share that port.
  if (listNodes(directory, record).every((node) => livePid(node) === null))
    wanted.unshift({ port: record.basePort, use: 'shop' })
  const taken = await poll(
    () => takenPorts(wanted),
    ({ length }) => length === 0,
    releaseWaitMs,
  )
  if (taken.length === 0) return
  throw new CliError(
    `${taken.join('\n  ')}\n  nothing was started; free it, or use another --base-port and --data`,
  )
}

async function takenPorts(wanted: readonly Port[]): Promise<string[]> {
  const taken: string[] = []
  for (const { port, use } of wanted) {
    const code = await listenError(port)
    if (code === null) continue
    const why = code === 'EADDRINUSE' ? 'is in use by another process' : `can't be opened (${code})`
    taken.push(`port ${port} (${use}) ${why}`)
  }
  return taken
}

/** Briefly listens on the port. Returns the error code, or null if the port is free. */
function listenError(port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', (error) => resolve(getErrorCode(error) ?? 'unknown error'))
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(null)))
  })
}
