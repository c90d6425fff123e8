import { isIPv6 } from 'node:net'
import type { CommandResult } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { splitHostPort } from '#server/flags/flag-values.ts'
import {
  createEnrollmentClient,
  findUnreachable,
  parseJoinToken,
  type Enrollment,
  type JoinToken,
} from '#server/hosts/enrollment.ts'
import { isShared } from '#server/hosts/host-settings.ts'
import { nameServersWanted, requestEnrollment } from '#server/offline.ts'
import { formatCount } from '#util/format-count.ts'
import { reconfigure } from './configure.ts'
import type { HostCall } from './flags.ts'
import { nameLengthMax, toChanges, type Changes, Host } from './host.ts'
import type { Machine } from './machine.ts'
import { adviseRecords } from './names.ts'
import { Preflight, withPortOf, type DomainAddresses } from './preflight.ts'
import { applySettings, toResult, type Outcome } from './service.ts'

/**
 * Chooses the IP address that this host announces to the members. If the members use addresses from the
 * shop's DNS records, it is this host's address in those records. Otherwise it is the address from which a
 * member saw this host connect.
 */
function chooseAddress({ members, observedHost }: Enrollment, { own, others }: DomainAddresses): string {
  const model = members.map(({ p2p }) => splitHostPort(p2p).host).find((host) => others.includes(host))
  return own.find((host) => model !== undefined && isIPv6(host) === isIPv6(model)) ?? observedHost
}

/**
 * Chooses the node's name. If a member has this p2p address, it is that member's name. Otherwise it is the
 * machine's host name, plus the IP address if the name is taken, as is common for machines cloned from one
 * image.
 */
function chooseName({ members }: Enrollment, hostName: string, address: string): string {
  const former = members.find((member) => member.p2p === address)
  if (former !== undefined) return former.node
  if (!members.some(({ node, replaceable }) => node === hostName && !replaceable)) return hostName
  const suffix = `-${splitHostPort(address).host.replace(/\W+/g, '-').slice(0, 40)}`
  return hostName.slice(0, nameLengthMax - suffix.length) + suffix
}

/**
 * Returns the settings received from the cluster. They replace any shared settings that an earlier shop left
 * on this host.
 */
function planSettings(host: Host, { node, settings, members }: Enrollment): Changes {
  const unknown = Object.keys(settings).filter((name) => !isShared(name))
  if (unknown.length > 0)
    throw new CliError(
      `${node} has settings that this version lacks (${unknown.join(', ')}); install its version`,
    )
  return {
    ...host.clearShared(),
    ...settings,
    SOUK_EXPECT: '',
    SOUK_JOIN: members.map((member) => member.p2p).join(','),
  }
}

/** Fetches the cluster's settings, runs the checks, and returns the settings of this host. */
async function enroll(host: Host, token: JoinToken, { flags, variables }: HostCall): Promise<Changes> {
  const given = toChanges(variables)
  const client = createEnrollmentClient(token, requestEnrollment)
  const enrollment = await client.enroll()
  const aheadMs = Date.now() - enrollment.wallMs
  const { members } = enrollment
  const changes: Changes = { ...planSettings(host, enrollment), SOUK_P2P_PUBLIC: '', ...given }
  using preview = host.preview(changes)
  await using preflight = new Preflight(host.machine, preview.settings, flags.skipChecks)
  preflight.checkClock(aheadMs, enrollment.node)
  await preflight.holdPorts()
  const ownPeerHost = given['SOUK_P2P_PUBLIC']
    ? splitHostPort(given['SOUK_P2P_PUBLIC']).host
    : enrollment.observedHost
  const domain = await preflight.checkDomain([
    ...members.map(({ p2p }) => splitHostPort(p2p).host),
    ownPeerHost,
  ])
  const address = given['SOUK_P2P_PUBLIC'] || withPortOf(chooseAddress(enrollment, domain), preview.flags.p2p)
  const name = given['SOUK_NAME'] || chooseName(enrollment, host.defaultName, address)
  const namesake = members.find(({ node, replaceable }) => node === name && !replaceable)
  if (namesake !== undefined)
    preflight.fail(
      'peers',
      `${name} is a member already, at ${namesake.p2p}. If it has lost its disk, ` +
        `run \`sudo souk replace ${name}\` on another host; otherwise give another --name.`,
    )
  // Below, the member tests this host's web ports by connecting to them. Give it only addresses of the IP
  // version (4 or 6) over which this host reached it, because it may not support the other version.
  const own = domain.own.filter((one) => isIPv6(one) === isIPv6(enrollment.observedHost))
  const { zone, delegation, delegated } = await preflight.lookUpNames()
  const [outbound, inbound] = await Promise.all([
    findUnreachable(members.flatMap(({ alive, p2p }) => (alive ? [p2p] : []))),
    client.findUnreachable([
      address,
      ...['https', 'http-redirect'].flatMap((flag) => preflight.listHeld(flag, own)),
      ...own.filter((one) => delegated.includes(one)).map((one) => withPortOf(one, ':53')),
    ]),
    preflight.checkBackups(preview.flags, { isNewShop: false, mayWrite: !enrollment.isCopy }),
  ])
  for (const one of outbound)
    preflight.fail(
      'peers',
      `this host can't connect to the member at ${one}. Open that TCP port between the hosts. If that ` +
        'member has a new IP address, put it in the domain, or give it to ' +
        '`sudo souk configure --p2p-public` there.',
    )
  for (const one of inbound)
    preflight.fail(
      'ports',
      `${enrollment.node} can't connect to this host at ${one}. Open that TCP port in the firewall.` +
        (one.endsWith(':53') ? ' Open it for UDP too.' : ''),
    )
  preflight.finish()
  const hasFewNameServers =
    delegated.filter((one) => isIPv6(one) === isIPv6(ownPeerHost)).length < nameServersWanted
  if (
    zone !== null &&
    delegation !== null &&
    hasFewNameServers &&
    !domain.own.some((one) => delegated.includes(one))
  )
    host.machine.report(
      'This host should be a name server too. ' +
        adviseRecords(zone, delegation, { node: name, addresses: domain.own }),
    )
  return { ...changes, SOUK_NAME: name, SOUK_P2P_PUBLIC: address }
}

async function setUp(host: Host, token: JoinToken, call: HostCall): Promise<Outcome> {
  const cluster = host.readClusterId()
  const { machine } = host
  if (cluster?.startsWith(token.cluster) === false)
    throw new CliError(
      `this host has the data of another shop, or of this one before its restore or recovery. ` +
        `To give it up, first run ${host.moveDataCommand}`,
    )
  if (cluster !== null) {
    machine.report('This host has joined already.')
    return await reconfigure(host, call)
  }
  const changes = await enroll(host, token, call)
  await machine.control('stop')
  await host.save(changes)
  return await applySettings(host, call.flags)
}

/**
 * Runs `souk join`.
 * @throws CliError, UsageError or SoukError
 */
export async function join(machine: Machine, token: string, call: HostCall): Promise<CommandResult> {
  const host = new Host(machine)
  const outcome = await setUp(host, parseJoinToken(token), call)
  const { node, members } = outcome.view
  const shop = host.settings['SOUK_PUBLIC_URL'] ?? 'the shop'
  return toResult(
    outcome,
    `${node} has joined ${shop}, which now has ${formatCount(members.length, 'host')}.`,
  )
}
