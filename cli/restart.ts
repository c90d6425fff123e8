/**
 * Restarts this host's systemd service while holding the restart lease, the cluster-wide permission that lets
 * only one node restart at a time (node/ops/restarts).
 */

import { spawnSync } from 'node:child_process'
import { seePage } from '#util/pages.ts'
import { fetchClusterStatus, parseProblem, toCliError, tryFetch, type ClusterClient } from './client.ts'
import { CliError, RestartRefusedError, getErrorCode } from './errors.ts'
import { slowPollIntervalMs, waitUntil, waitWithProgress } from './wait.ts'

const logHint = 'See: sudo journalctl -u souk'
/** `TimeoutStopSec` of the service. */
const stopTimeoutMs = 35_000

const ignore = (): null => null

function systemctl(args: readonly string[], timeoutMs?: number): string {
  const { status, stdout, stderr, error } = spawnSync('systemctl', [...args, 'souk.service'], {
    encoding: 'utf8',
    timeout: timeoutMs,
  })
  if (getErrorCode(error) === 'ETIMEDOUT') throw new CliError(`the node has not started in time. ${logHint}`)
  if (status !== 0)
    throw new CliError(`systemctl ${args[0]} failed: ${error?.message ?? stderr.split('\n')[0]} ${logHint}`)
  return stdout.trim()
}

const showService = (property: string): string => systemctl(['show', `--property=${property}`, '--value'])

/**
 * Acquires (`PUT`) or releases (`DELETE`) the restart lease, the cluster-wide permission to restart one node.
 * Returns null on success, or the reason why it is not possible now. It never fails over to another node,
 * because the lease is granted to the node that receives the request.
 */
async function changeLease(client: ClusterClient, method: 'PUT' | 'DELETE'): Promise<string | null> {
  // Checks that the server is a Souk node before sending it the token.
  const response =
    (await fetchClusterStatus(client.url)) &&
    (await tryFetch(`${client.url}/api/admin/cluster/restart-lease`, {
      method,
      headers: client.adminHeaders(),
    }))
  if (response === null) return `No node responds at ${client.url}.`
  if (response.ok) return null
  const problem = await parseProblem(response)
  if (problem.confirm !== undefined) throw new RestartRefusedError(String(problem.consequence))
  const error = toCliError(response.status, problem)
  if (response.status !== 409 && response.status < 500) throw error
  return error.message
}

/**
 * Waits until the client's node has acquired the restart lease.
 * @throws RestartRefusedError on timeout, or immediately if the cluster can never spare this node.
 */
export async function waitForLease(client: ClusterClient, timeoutMs: number): Promise<void> {
  let blocker = null as string | null
  const tryAcquire = async (): Promise<boolean> => {
    const previous = blocker
    blocker = await changeLease(client, 'PUT')
    // Print whole lines instead of an in-place progress line, so that they also appear in the log of an
    // unattended upgrade.
    if (blocker !== null && blocker !== previous) process.stderr.write(`Waiting to restart: ${blocker}\n`)
    return blocker === null
  }
  if (await waitUntil(tryAcquire, timeoutMs, slowPollIntervalMs)) return
  throw new RestartRefusedError(`the cluster can't spare this node now: ${blocker}\nTry again later`)
}

/**
 * Restarts the node of this host, or starts it if it is stopped. Returns its name when it is ready.
 * @param client A client for this host's own node.
 * @param restarted A client for that node after the restart, if its address changes.
 * @throws RestartRefusedError if the cluster can't spare the node and `isForced` is false; otherwise
 * CliError.
 */
export async function restartNode(
  client: ClusterClient,
  { timeoutMs, isForced }: { readonly timeoutMs: number; readonly isForced: boolean },
  restarted = client,
): Promise<string> {
  if (process.getuid?.() !== 0)
    throw new CliError('only root can restart the service; run: sudo souk restart')
  const isActive = (): boolean => showService('ActiveState') === 'active'
  const needsLease = !isForced && isActive()
  if (needsLease) await waitForLease(client, timeoutMs)
  const deadlineMs = performance.now() + stopTimeoutMs + timeoutMs
  systemctl(['restart'], stopTimeoutMs + timeoutMs)
  const invocation = showService('InvocationID')
  if (!isActive())
    throw new CliError(`the service did not start; has souk init or souk join set up this host? ${logHint}`)
  const findBlocker = async (): Promise<string | null> => {
    const isReady = (await tryFetch(`${restarted.url}/readyz`))?.ok === true
    if (!isActive() || showService('InvocationID') !== invocation)
      throw new CliError(
        `the node has exited after its start. ${logHint}\n${seePage('troubles/does-not-start')}`,
      )
    if (!isReady) return 'The node is starting.'
    // A restart that did not acquire the restart lease still tries to release it, because an earlier failed
    // restart may have acquired it. Errors are ignored, so that a forced restart works without a quorum.
    if (!needsLease) return await changeLease(restarted, 'DELETE').then(ignore, ignore)
    return await changeLease(restarted, 'DELETE')
  }
  const blocker = await waitWithProgress(findBlocker, Math.min(timeoutMs, deadlineMs - performance.now()))
  if (blocker !== null) {
    const reason = (await fetchClusterStatus(restarted.url))?.condition.troubles[0]?.sentence ?? blocker
    throw new CliError(
      `the node has restarted, but is not ready: ${reason} ${logHint}\n${seePage('troubles/not-ready')}`,
    )
  }
  return (await restarted.fetchStatus()).node
}
