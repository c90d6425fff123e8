import type { Core } from '#node/core/core.ts'
import type { Emitter } from '#util/emitter.ts'
import { formatList } from '#util/format-list.ts'
import type { MemberId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import type { Trouble } from '#util/troubles.ts'
import { fingerprintsRpc, settingsHeartbeat, type Fingerprints } from './messages.ts'

/**
 * The settings that must be equal on all members, by flag or environment variable. Each maps to a list of
 * equivalent forms of its value, and two members agree if their lists have one form in common. The values may
 * be secret.
 */
export type SharedSettings = { readonly [flag: string]: readonly string[] }

/** What the process injects into the agreement module. */
export type AgreementPorts = {
  /**
   * Returns the settings in effect. It must return the same object until the settings are reloaded. If this
   * function is absent, nothing is compared.
   */
  readonly readSharedSettings?: (() => SharedSettings) | undefined
  readonly signer: {
    readonly changed: Emitter
    sign(label: 'settings', payload: string): readonly string[]
  }
}

type Member = { readonly node: string; readonly fingerprints: Fingerprints }

const pollIntervalMs = 1_000
const requestTimeoutMs = 2_000
/** 72 bits in base64url. */
const signatureLength = 12

const intersects = (one: readonly string[], other: readonly string[]): boolean =>
  one.some((signature) => other.includes(signature))

/**
 * Groups the members by their value of `flag`, largest group first. Members whose release lacks the flag are
 * left out.
 */
function groupBySetting(members: readonly Member[], flag: string): string[][] {
  const groups: { readonly signatures: readonly string[]; readonly node: string }[][] = []
  const all = members.flatMap(({ node, fingerprints }) =>
    fingerprints.flags.flatMap(({ name, signatures }) => (name === flag ? { signatures, node } : [])),
  )
  for (const member of all) {
    const group = groups.find((one) =>
      one.some(({ signatures }) => intersects(signatures, member.signatures)),
    )
    if (group === undefined) groups.push([member])
    else group.push(member)
  }
  return groups
    .map((group) => group.map(({ node }) => node).sort())
    .sort((one, other) => other.length - one.length || (one[0]! < other[0]! ? -1 : 1))
}

/**
 * Returns one health issue for each group of members whose settings differ from those of the largest group.
 * The issue lists all flags that differ.
 */
function findDifferences(members: readonly Member[]): Trouble[] {
  const flags = new Set(members.flatMap(({ fingerprints }) => fingerprints.flags.map((flag) => flag.name)))
  const differences = [...flags].sort().flatMap((flag) => {
    const [usual = [], ...others] = groupBySetting(members, flag)
    return others.map((nodes) => ({ flag: /^[A-Z]/.test(flag) ? flag : `--${flag}`, nodes, usual }))
  })
  return [...Map.groupBy(differences, ({ nodes, usual }) => [...nodes, '', ...usual].join()).values()].map(
    (same) => {
      const { nodes, usual } = same[0]!
      const names = same.map(({ flag }) => flag)
      return {
        kind: 'settings-differ',
        nodes,
        sentence:
          `${formatList(nodes, 'and')} ${nodes.length === 1 ? 'differs' : 'differ'} from ` +
          `${formatList(usual, 'and')} in ${formatList(names, 'and')}.`,
        remedy:
          (names.includes('--extension')
            ? 'Give all hosts the same files of extensions, and restart them. '
            : '') +
          'On a host whose settings are right, run sudo souk configure --sync. Without the Debian package, ' +
          'give all nodes the same flags and files, and restart them.',
      }
    },
  )
}

/** Compares this node's shared settings with those of the live members. See README.md. */
export function createAgreementMonitor(core: Core, ports: AgreementPorts) {
  const { failureDetector, fields, members, nodeConfig, rpc, selfId } = core
  let signed: { readonly settings: SharedSettings; readonly fingerprints: Fingerprints } | null = null
  let peers = new Map<MemberId, Fingerprints>()
  let issues: readonly Trouble[] = []
  /** The members and digests from which `issues` was computed. */
  let comparedKey = ''

  ports.signer.changed.on(() => (signed = null))
  rpc.handle(fingerprintsRpc, async () => readOwn())
  fields.provide(settingsHeartbeat, () =>
    ports.readSharedSettings === undefined ? {} : { settingsDigest: readOwn().digest },
  )

  function readDigest(id: MemberId): string | undefined {
    const heartbeat = failureDetector.alive(id) ? failureDetector.lastHeartbeat(id) : null
    return settingsHeartbeat.read(heartbeat ?? {}).settingsDigest
  }

  function readOwn(): Fingerprints {
    const settings = ports.readSharedSettings?.() ?? {}
    if (signed?.settings === settings) return signed.fingerprints
    const sign = (payload: unknown): string[] =>
      ports.signer.sign('settings', JSON.stringify(payload)).map((one) => one.slice(0, signatureLength))
    const keys = sign('')
    const flags = Object.entries(settings).map(([name, forms]) => ({
      name,
      signatures: forms.flatMap((form) => sign([name, form])),
    }))
    signed = { settings, fingerprints: { digest: sign([keys, flags])[0]!, keys, flags } }
    return signed.fingerprints
  }

  async function fetchChanged(): Promise<void> {
    const entries = await Promise.all(
      failureDetector.livePeers().map(async (id) => {
        const digest = readDigest(id)
        if (digest === undefined) return []
        const fingerprints =
          [readOwn(), peers.get(id)].find((known) => known?.digest === digest) ??
          (await rpc.tryRequest(id, fingerprintsRpc, {}, { timeoutMs: requestTimeoutMs }))
        return fingerprints === null ? [] : [[id, fingerprints] as const]
      }),
    )
    peers = new Map(entries.flat())
  }

  return {
    start(): void {
      if (ports.readSharedSettings === undefined) return
      repeatingTask(core, pollIntervalMs, fetchChanged, 'could not compare the settings')
    },

    /**
     * Returns the settings that differ among this node and the live members. A member is left out until its
     * current fingerprints have been fetched.
     */
    listIssues(): readonly Trouble[] {
      if (peers.size === 0) return []
      const own = readOwn()
      const all = [{ node: members.get(selfId)?.node ?? nodeConfig.node, fingerprints: own }]
      for (const [id, fingerprints] of peers) {
        const node = members.get(id)?.node
        const isCurrent = fingerprints.digest === readDigest(id)
        if (node !== undefined && isCurrent && intersects(own.keys, fingerprints.keys))
          all.push({ node, fingerprints })
      }
      const key = all.map(({ node, fingerprints }) => `${node} ${fingerprints.digest}`).join()
      if (key !== comparedKey) issues = findDifferences(all)
      comparedKey = key
      return issues
    },
  }
}
