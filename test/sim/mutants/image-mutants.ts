/** Mutants that remove a member before its images are copied, with their scenario. */

import * as removalGuard from '#node/core/cluster/removal-guard.ts'
import { watchRemoval } from '#test/sim/checkers/image-checks.ts'
import { slowDownImages } from '#test/sim/faults/losses.ts'
import { isSoukError } from '#util/errors.ts'
import { mutate } from './mutations.ts'
import type { Mutant, Scenario } from './simulation.ts'

/** A member is removed while a new one, which has a slow disk, still copies the images. */
const hastyMove: Scenario = {
  async run(simulation) {
    const { cluster, primary } = simulation
    const leaving = simulation.otherThan(primary)
    const uploads = Array.from({ length: 7 }, () =>
      leaving.api.images.add([{ width: 160, height: 160, bytes: cluster.random.bytes(32) }]),
    )
    const names = new Set((await simulation.finish(Promise.all(uploads))).map(({ name }) => name))
    const added = cluster.addHost()
    slowDownImages(added, 4_000)
    added.start()
    const { members, failureDetector } = primary.parts
    await simulation.until(
      'it is a member',
      () => members.get(added.id) !== null && failureDetector.alive(added.id),
    )
    const checkRemoval = watchRemoval(cluster, primary.running, leaving, names)
    leaving.isRemoved = true
    const remove = (): Promise<void> =>
      primary.api.cluster.removeMember(leaving.name).catch((error: unknown) => {
        if (!isSoukError(error) || !('awaitedBy' in error.data)) throw error
        return remove()
      })
    await simulation.finish(remove())
    checkRemoval()
  },
}

/** Mutants that lose images in a move (P12). */
export const imageMutants: readonly Mutant[] = [
  {
    name: 'a member is removed before its images are copied to the other members',
    scenario: hastyMove,
    violation: /P12: .* was removed while .* lacked/,
    apply: () => mutate(removalGuard, 'waitUntilDispensable', () => Promise.resolve()),
  },
]
