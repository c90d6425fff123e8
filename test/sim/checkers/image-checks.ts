/**
 * Checks that acknowledged images stay readable, and that removing a member waits until the others have its
 * images.
 */

import { isValidImageFile } from '#node/shop/images/file.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host, SimIncarnation } from '#test/sim/machines/host.ts'
import type { ImageName } from '#util/image.ts'

function findMissing({ images }: Host, names: Iterable<ImageName>): ImageName[] {
  return [...names].filter(
    (name) => !isValidImageFile(name, images.files.get(name)?.file ?? new Uint8Array()),
  )
}

/**
 * Checks that every node stores every acknowledged image. Call it once all nodes report that they are
 * healthy.
 */
export function checkImages(cluster: Cluster, acknowledged: ReadonlySet<ImageName>): void {
  for (const host of cluster.inService) {
    const missing = findMissing(host, acknowledged)
    if (missing.length > 0)
      cluster.violation(
        `P12: the cluster is healthy, but ${host.name} lacks ${missing.length} images, such as ${missing[0]}`,
      )
  }
}

/**
 * Starts observing the removal of `leaving` through `coordinator`, and returns the check to run when it
 * succeeds. If the coordinator saw `leaving` alive throughout, every member that it saw alive throughout must
 * have the images of `leaving`.
 */
export function watchRemoval(
  cluster: Cluster,
  coordinator: SimIncarnation,
  leaving: Host,
  acknowledged: ReadonlySet<ImageName>,
): () => void {
  const { members, failureDetector } = coordinator.replica.parts
  const held = [...acknowledged].filter((name) => leaving.images.files.has(name))
  const alive = new Set(members.list().flatMap(({ id }) => (failureDetector.alive(id) ? [id] : [])))
  failureDetector.changed.on((id) => alive.delete(id))
  return () => {
    if (!alive.has(leaving.id)) return
    cluster.count('removals checked for images')
    for (const host of cluster.inService.filter(({ id }) => alive.has(id) && members.get(id) !== null)) {
      const missing = findMissing(host, held)
      if (missing.length > 0)
        cluster.violation(
          `P12: ${leaving.name} was removed while ${host.name} lacked ${missing.length} of its images`,
        )
    }
  }
}
