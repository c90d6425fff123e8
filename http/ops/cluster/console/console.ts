import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { toVisibleAddress } from '#http/core/routes/audience.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { descriptionList, paragraph, strongText, textLink, smallText } from '#http/core/ui/components.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { remedyHtml } from '#http/core/ui/manual-links.ts'
import type { ClusterEvent } from '#node/ops/monitoring/event.ts'
import { neverSeenMs, type ClusterView, type MemberStatus } from '#node/ops/monitoring/status.ts'
import { formatDuration } from '#util/durations.ts'
import { formatCount } from '#util/format-count.ts'
import { formatList } from '#util/format-list.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import { chartsHtml } from './charts.ts'

/** The script of the console. */
export const consoleScript = defineAsset('cluster.js', import.meta.resolve('./cluster.js'))

const eventsMax = 50
/**
 * The console reports carts that wait for replication only after they have waited this long. A shorter wait
 * is normal while a node restarts.
 */
const backlogNoticeMs = 60_000
const rolesLegend =
  'The primary decides each order, and the voters store it. An eligible node becomes a voter when one is needed.'
const downKinds = new Set(['dead', 'silent', 'stopped'])

/** Where the cart of the console's own visitor is. */
type CartLocation = { readonly home: string | null; readonly serverSet: readonly string[] }

type ConsoleState = {
  /** Null if the visitor has no shopper's session. */
  readonly cart: CartLocation | null
  readonly view: ClusterView
  readonly events: readonly ClusterEvent[]
  readonly nowMs: number
  /** Whether the browser has opened the console at `localhost`. */
  readonly isAtLocalhost: boolean
}

function healthHtml({ condition, faultTolerance }: ClusterView, state: string = condition.state): Html {
  const [worst, ...lesser] = condition.troubles
  // List the remaining problems, but skip "node is down" if the headline already names that node.
  const others = lesser.filter(
    ({ kind, nodes }) => !downKinds.has(kind) || !nodes.every((node) => worst?.nodes.includes(node)),
  )
  return html`<div class="condition ${state}" role="status">
    <h1>${condition.sentence}</h1>
    ${condition.remedy !== null && paragraph(remedyHtml(condition.remedy))}
    ${others.map(({ sentence, remedy }) => paragraph([strongText(sentence), ' ', remedyHtml(remedy)]))}
    ${faultTolerance && paragraph(faultTolerance.sentence)}
  </div>`
}

function describeCart(cart: CartLocation | null): string {
  if (cart === null) return 'Fill a cart in this browser, and this page marks the nodes that hold it.'
  const home = cart.home === null ? 'has no home server now' : `is served by ${cart.home}`
  return `Your cart ${home}. Its server set is ${formatList(cart.serverSet, 'and')}.`
}

/** Returns whether the member has a trouble that is more than normal for a while, such as copying carts. */
function isTroubled({ troubles }: MemberStatus): boolean {
  return troubles.some(({ kind }) => troubleKinds[kind].severity !== 'info')
}

function isHalfRemoved({ condition }: ClusterView, { node }: MemberStatus): boolean {
  return condition.troubles.some(({ kind, nodes }) => kind === 'unfinished-removal' && nodes.includes(node))
}

/** Returns how long the member has been down, or null if that is unknown. */
function computeDowntimeMs({ events, nowMs }: ConsoleState, { node, lastSeenMs }: MemberStatus) {
  const wentDown = events.findLast((event) => event.node === node && downKinds.has(event.kind))
  if (wentDown !== undefined) return Math.max(0, nowMs - Date.parse(wentDown.at))
  return lastSeenMs === neverSeenMs ? null : lastSeenMs
}

function stateText(snapshot: ConsoleState, member: MemberStatus): string {
  if (member.alive) {
    if (member.removing) return 'being removed'
    if (member.draining) return 'draining'
    if (isHalfRemoved(snapshot.view, member)) return 'removal not finished'
    if (isTroubled(member)) return 'needs attention'
    return member.troubles.length > 0 ? 'copying data' : 'healthy'
  }
  const downtimeMs = computeDowntimeMs(snapshot, member)
  const kind = member.troubles.find(({ kind }) => downKinds.has(kind))?.kind
  const state = kind === 'silent' ? 'unresponsive' : (kind ?? 'no heartbeat yet')
  return downtimeMs === null ? state : `${state} for ${formatDuration(downtimeMs)}`
}

/** Renders a status icon inside a ring that shows the member's load. */
function statusIconHtml({ alive, node, loadPercent, troubles }: MemberStatus): Html {
  const load = alive ? Math.min(100, Math.round(loadPercent)) : 0
  const mark = alive
    ? troubles.length === 0
      ? 'M16 24.5l6 6 11-12'
      : 'M24 14v13M24 33v.5'
    : 'M17 17l14 14M31 17l-14 14'
  return html`<svg class="status-icon" viewBox="0 0 48 48" role="img" aria-label="Load of ${node}: ${load}%">
    <circle class="ring" cx="24" cy="24" r="21" />
    <circle
      class="load"
      cx="24"
      cy="24"
      r="21"
      pathLength="100"
      stroke-dasharray="${load} 100"
      transform="rotate(-90 24 24)"
    />
    <circle class="disc" cx="24" cy="24" r="16" />
    <path d="${mark}" />
  </svg>`
}

function renderRoles({ cart }: ConsoleState, member: MemberStatus): Html[] {
  const role = (name: string, title: string): Html =>
    html`<span class="badge ${name}" title="${title}">${name}</span> `
  return [
    member.primary && role('primary', 'Leads the Raft log'),
    member.voter && role('voter', 'Stores the log and votes in elections'),
    !member.voter && member.eligible && role('eligible', 'Can be promoted to voter'),
    member.draining && role('draining', 'Is moving its shoppers to other nodes'),
    member.replaceable && role('replaceable', 'A new node can replace this one under the same name'),
    cart?.home === member.node && role('your home server', 'Serves your cart'),
    cart?.serverSet.includes(member.node) && role('your server set', 'Stores a replica of your cart'),
  ].filter((item) => item !== false && item !== undefined)
}

/** Renders the member's health problems with their remedies, then informational notes. */
function renderNotes({ view }: ConsoleState, member: MemberStatus): Html[] {
  const problems = member.troubles.map(({ kind, sentence, remedy }) =>
    // If the member is down, show only the remedy, because the header of the member's card already says it
    // is down.
    paragraph(
      [downKinds.has(kind) ? '' : strongText(sentence), ' ', remedyHtml(remedy)],
      troubleKinds[kind].severity === 'info' ? 'note' : 'error',
    ),
  )
  if (!member.alive) return problems
  const { undeliveredCarts, oldestUndeliveredMs, capacity, capacityInUse, catalogVersion } = member
  const carts = undeliveredCarts === 1 ? '1 cart has' : `${undeliveredCarts} carts have`
  const notes = [
    oldestUndeliveredMs > backlogNoticeMs &&
      `${carts} been waiting ${formatDuration(oldestUndeliveredMs)} to be replicated. ` +
        'Replication resumes when all nodes are back.',
    capacityInUse < capacity && `Weight temporarily reduced to ${capacityInUse} of ${capacity}.`,
    catalogVersion < view.catalog.version &&
      `Catalog is behind, at version ${catalogVersion} of ${view.catalog.version}.`,
  ]
  return [...problems, ...notes.filter((note) => note !== false).map((note) => paragraph(note, 'note'))]
}

function renderActions({ view }: ConsoleState, member: MemberStatus): Html[] {
  const { node, alive, primary, voter, draining, removing, replaceable, troubles } = member
  const link = (action: string, label: string): Html =>
    html`<a href="/admin/cluster/${node}/${action}">${label}…</a> `
  const isLeaving = removing || isHalfRemoved(view, member)
  return [
    alive && voter && !primary && !draining && link('primary', 'Make primary'),
    alive && !draining && link('drain', 'Drain'),
    // Offer "Undrain" only if an operator has drained the member. A member that drains because of a health
    // problem, such as a full disk, resumes automatically.
    draining && troubles.every(({ kind }) => kind === 'replicating') && link('take', 'Undrain'),
    !alive && !replaceable && link('succeed', 'Replace'),
    // The removal of a member that is down may need the operator to accept the loss of its data.
    view.members.length > 1 &&
      !(removing && alive) &&
      link('remove', isLeaving ? 'Finish removal' : 'Remove'),
    isLeaving && link('keep', 'Cancel removal'),
  ].filter((item) => item !== false)
}

function memberCard(snapshot: ConsoleState, member: MemberStatus, url: string): Html {
  const { node, alive, users, carts } = member
  const load = Math.round(member.loadPercent)
  const counts = alive
    ? html`${formatCount(users, 'shopper')} · ${formatCount(carts, 'cart')} · load ${load}%`
    : ''
  return html`<article
    id="member-${node}"
    class="member panel ${alive ? '' : 'down'} ${isTroubled(member) && 'troubled'}"
    data-member="${node}"
    data-url="${url}"
  >
    <header>
      ${statusIconHtml(member)}
      <h3>${textLink(`${url}/cluster`, node)} ${smallText(stateText(snapshot, member), 'subline')}</h3>
      <span class="roles chips">${renderRoles(snapshot, member)}</span>
    </header>
    ${renderNotes(snapshot, member)} ${paragraph(counts, 'counts muted')}
    <nav aria-label="Actions for ${node}">${renderActions(snapshot, member)}</nav>
  </article>`
}

function eventHtml(nowMs: number, { at, kind, sentence }: ClusterEvent): Html {
  const agoMs = Math.max(0, nowMs - Date.parse(at))
  return html`<li class="${kind}">
    <time class="muted" datetime="${at}">${at.slice(11, 19)}</time>
    <span>${sentence}</span>
    ${smallText(agoMs < 10_000 ? 'just now' : `${formatDuration(agoMs)} ago`, 'muted')}
  </li>`
}

/**
 * Says whether the data is on more than one node. `settled` alone can't tell, because a node without any
 * peers has nothing to fetch or hand off either.
 */
function describeReplication({ members, settled }: ClusterView): string {
  if (members.filter(({ voter }) => voter).length < 2) return 'none: only one node stores the orders'
  return settled && members.every(({ alive }) => alive) ? 'complete' : 'not complete'
}

function describeBackup({ backup }: ClusterView): string {
  if (backup === null) return 'none: --backup-to is not set'
  if (backup.ageMs === null) return 'no copy in the bucket yet'
  return backup.isBehind ? 'behind' : `the newest copy is ${formatDuration(backup.ageMs)} old`
}

/** Says which addresses the delegated name leads to, and which the operator must not give up yet. */
function dnsHtml({ dns }: ClusterView): Html | null {
  if (dns === null) return null
  return html`<h2>DNS</h2>
    ${[dns, ...dns.formerHosts].map(({ sentence }) => paragraph(sentence))}`
}

function detailsHtml(view: ClusterView): Html {
  const { primary, catalog, orders, certificate, upgrade } = view
  return descriptionList({
    Primary: primary?.node ?? 'none',
    Orders: orders === null ? 'not a voter' : orders.count.toLocaleString('en'),
    Catalog: `version ${catalog.version}`,
    'Log applied': `${view.appliedIndex} of the ${view.commitIndex} changes that the voters have agreed on`,
    Term: `${view.term}, which rises with each election of a primary`,
    Replication: describeReplication(view),
    Backup: describeBackup(view),
    ...(upgrade.sentence !== null && { Release: upgrade.sentence }),
    ...(certificate && { 'Certificate expires': certificate.expiresAt?.slice(0, 10) ?? 'none yet' }),
  })
}

/**
 * Returns the URL of a member's console. A browser at `localhost` stays at that name, because its login does
 * not hold for `127.0.0.1`.
 */
function toMemberUrl(shop: AppContext, { isAtLocalhost }: ConsoleState, member: MemberStatus): string {
  const { url } = toVisibleAddress(shop, member)
  return isAtLocalhost ? url.replace('//127.0.0.1:', '//localhost:') : url
}

function clusterHtml(shop: AppContext, snapshot: ConsoleState): Html {
  const { view, events, cart } = snapshot
  const aliveCount = view.members.filter(({ alive }) => alive).length
  return html`${healthHtml(view)}
    <h2>Nodes <small>${aliveCount} of ${view.members.length} up, as seen by ${view.node}</small></h2>
    ${paragraph(describeCart(cart), 'muted')}
    <div class="nodes">
      ${view.members.map((member) => memberCard(snapshot, member, toMemberUrl(shop, snapshot, member)))}
    </div>
    ${paragraph(rolesLegend, 'muted')} ${dnsHtml(view)}
    <h2>Last hour</h2>
    ${chartsHtml(shop.node.statsHistory.read())}
    <h2>Events <small>times in UTC</small></h2>
    <div role="log" aria-label="Events, newest first">
      <ol id="events" class="events panel plain-list">
        ${events
          .slice(-eventsMax)
          .toReversed()
          .map((event) => eventHtml(snapshot.nowMs, event))}
      </ol>
    </div>
    <h2>Details</h2>
    ${detailsHtml(view)}`
}

/** Renders only the news of its removal on a removed node, which hears nothing more from the members. */
function removedHtml(shop: AppContext, snapshot: ConsoleState): Html {
  const { view } = snapshot
  const links = view.members.map(
    (member) => html`${textLink(`${toMemberUrl(shop, snapshot, member)}/cluster`, member.node)} `,
  )
  return html`${healthHtml(view, view.settled ? 'well' : 'troubled')}
    <p>See the cluster at one of its members: ${links}</p>`
}

/** Renders the operations console: cluster health, members, charts and recent events. */
export function consoleView(shop: AppContext, cart: CartLocation | null, isAtLocalhost: boolean): View {
  const { node, now } = shop
  const view = node.cluster.view()
  const snapshot = { view, cart, events: node.clusterEvents.after(), nowMs: now(), isAtLocalhost }
  const body = html`<section
    id="cluster"
    hx-get="/cluster"
    hx-trigger="refresh"
    hx-select="#cluster"
    hx-swap="outerMorph"
  >
    ${node.cluster.ready().isRemoved ? removedHtml(shop, snapshot) : clusterHtml(shop, snapshot)}
  </section>`
  return { title: 'Cluster', body, scripts: [consoleScript] }
}
