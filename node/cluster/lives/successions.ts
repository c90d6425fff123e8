/** After `souk recover`, tells members of the old cluster to stop, so that there is one shop. timelines/siblings.ts dials them. */
import type { Environment } from '../../kit/environment.ts'
import type { ClusterStores } from '../members-table.ts'
import type { Members } from '../members.ts'
import type { ClusterId } from '../../kit/ids.ts'
import type { Hello } from '../../network/hello.ts'
import type { PeerInfo } from '../../network/port.ts'
import type { Succession } from '../../log/lives.ts'
import { mergedSuccessions, statementOf } from './succession-rules.ts'
import { whileThereIsSpace } from '../../sqlite/disk-full.ts'

type SuccessionsOptions = Environment & {
  readonly stores: ClusterStores
  readonly members: Pick<Members, 'get'>
  readonly isSignedBy: (member: Succession['by'], text: string, signature: string) => boolean
  /** Another cluster goes on in the place of this node's: `heard` says so to its other members. */
  readonly superseded: (reason: string, heard: Succession) => void
  /** The hello has to carry another succession now. */
  readonly learnt: () => void
}

export class Successions {
  readonly #options: SuccessionsOptions

  constructor(options: SuccessionsOptions) {
    this.#options = options
  }

  /** A peer of any cluster said hello. It may know that this node's cluster is over. */
  hear({ successions }: Hello): void {
    if (successions.length === 0) return
    const { stores, isSignedBy, superseded } = this.#options
    const own = stores.log.identity().clusterId
    const members = stores.shop.members.all()
    const heard = successions.find(
      (succession) =>
        succession.from === own &&
        members.some(({ id }) => id === succession.by) &&
        isSignedBy(succession.by, statementOf(succession), succession.signature),
    )
    if (own === null || heard === undefined) return
    superseded(explain(own, heard, members.find(({ id }) => id === heard.by)?.node), heard)
  }

  /** Learns of earlier clusters from a member. A node that joined later does not know them. */
  connected({ id, hello }: PeerInfo): void {
    const { stores, members, logger, learnt } = this.#options
    if (hello.successions.length === 0 || members.get(id) === null) return
    const merged = mergedSuccessions(stores.log.successions(), hello.successions)
    if (merged === null) return
    if (
      whileThereIsSpace(logger, 'an earlier cluster is not remembered', () =>
        stores.log.setSuccessions(merged),
      )
    )
      learnt()
  }
}

function explain(own: ClusterId, { to }: Succession, survivor: string | undefined): string {
  return (
    `cluster ${own} lost its majority and was recovered from node ${survivor} as cluster ${to}, which goes on in its place; ` +
    'empty this directory and start the node with --join and the address of a member of that cluster'
  )
}
