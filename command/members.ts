/** Changes members, and takes them out of a cluster. */
import type { MemberPatch } from '../node/cluster/control.ts'
import type { MemberView } from '../node/cluster/view.ts'
import { viewAt } from './client.ts'
import type { ClusterClient } from './client.ts'
import { Failure, StillCopying } from './failure.ts'
import { Progress } from './terminal.ts'
import { poll } from './wait.ts'

const pathOf = (node: string): string => `/api/admin/cluster/members/${encodeURIComponent(node)}`

/** Throws Failure. */
export async function changeMember(
  client: ClusterClient,
  node: string,
  patch: MemberPatch,
  isConfirmed = false,
): Promise<MemberView> {
  const headers = { 'content-type': 'application/json' }
  const answer = await client.change(
    pathOf(node),
    { method: 'PATCH', headers, body: JSON.stringify(patch) },
    isConfirmed,
  )
  return (await answer.json()) as MemberView
}

export async function isMember(client: ClusterClient, name: string): Promise<boolean> {
  return (await client.view()).members.some(({ node }) => node === name)
}

/** For good. Throws Question when a protection would be lost and nobody has agreed to that, else Failure. */
export async function removeMember(client: ClusterClient, node: string, isConfirmed: boolean): Promise<void> {
  try {
    await client.change(pathOf(node), { method: 'DELETE' }, isConfirmed)
  } catch (error) {
    // When the answer got lost, the change is sent again, and finds nobody.
    if (!(error instanceof Failure) || (await isMember(client, node))) throw error
  }
}

/** Repeats a change for as long as members are still copying data, and shows their progress. @throws Failure after `timeoutMs`. */
export async function retryWhileCopying<T>(change: () => Promise<T>, timeoutMs: number): Promise<T> {
  const progress = new Progress()
  const deadlineMs = performance.now() + timeoutMs
  try {
    for (;;) {
      try {
        // No pause is needed: the node waits for some seconds before it refuses.
        return await change()
      } catch (error) {
        if (!(error instanceof StillCopying)) throw error
        if (performance.now() >= deadlineMs)
          throw new Failure(`${error.message}. It is still a member; repeat the command later`)
        progress.show(error.message)
      }
    }
  } finally {
    progress.clear()
  }
}

/**
 * Waits until a removed node knows of its removal, and the others have all its carts and orders. Returns false if it has not said so
 * after `timeoutMs`.
 */
export async function handedOver(nodeUrl: string, timeoutMs: number): Promise<boolean> {
  const isDone = await poll(async () => {
    const view = await viewAt(nodeUrl)
    return view?.settled === true && view.members.every(({ node }) => node !== view.node) ? true : null
  }, timeoutMs)
  return isDone === true
}
