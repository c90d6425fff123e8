/** Checks that every acknowledged image stays readable, and that a removal waits until the other members have them. */
import { isWhole } from '../../../node/pictures/file.ts'
import type { PictureName } from '../../../node/pictures/picture.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { Host, Life } from '../machines/host.ts'

function findMissing({ pictures }: Host, names: Iterable<PictureName>): PictureName[] {
  return [...names].filter((name) => !isWhole(name, pictures.files.get(name)?.file ?? new Uint8Array()))
}

/** Call this when all nodes say that all is well. Each must then have every acknowledged image on its own disk. */
export function checkImages(cluster: Cluster, acknowledged: ReadonlySet<PictureName>): void {
  for (const host of cluster.inService) {
    const missing = findMissing(host, acknowledged)
    if (missing.length > 0)
      cluster.violation(
        `P12: all is well, but ${host.name} lacks ${missing.length} images, such as ${missing[0]}`,
      )
  }
}

/**
 * Call this before `coordinator` is asked to remove `leaving`, and the returned function when it has done so. If the coordinator saw
 * `leaving` alive throughout, each member that it saw alive throughout must have the images of `leaving`.
 */
export function watchRemoval(
  cluster: Cluster,
  coordinator: Life,
  leaving: Host,
  acknowledged: ReadonlySet<PictureName>,
): () => void {
  const { members, presence } = coordinator.replica.parts
  const held = [...acknowledged].filter((name) => leaving.pictures.files.has(name))
  const alive = new Set(members.list().flatMap(({ id }) => (presence.alive(id) ? [id] : [])))
  presence.changed.on((id) => alive.delete(id))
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
