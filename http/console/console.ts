import { html } from 'hono/html'
import type { ClusterEvent } from '../../node/shop/monitoring/event.ts'
import { neverSeenMs } from '../../node/shop/monitoring/status.ts'
import type { ClusterView, MemberStatus } from '../../node/shop/monitoring/status.ts'
import { formatDuration } from '../../node/util/format-duration.ts'
import type { Html, View } from '../ui/layout.ts'
import { descriptionList } from '../ui/components.ts'
import type { AppContext } from '../context.ts'
import { chartsHtml } from './charts.ts'

const eventsMax = 50
/** A cart backlog younger than this is normal while a member restarts, and is not shown. */
const backlogNoticeMs = 60_000
const downKinds = new Set(['dead', 'silent', 'stopped'])

type ConsoleState = {
  readonly view: ClusterView
  readonly events: readonly ClusterEvent[]
  readonly nowMs: number
}

function healthHtml({ condition }: ClusterView): Html {
  const [worst, ...lesser] = condition.troubles
  // Omit problems whose nodes the headline already names. The nodes' cards show them.
  const others = lesser.filter(({ nodes }) => !nodes.every((node) => worst?.nodes.includes(node)))
  return html`<div class="condition ${condition.state}" role="status">
    <h1>${condition.sentence}</h1>
    ${condition.remedy === null ? '' : html`<p>${condition.remedy}</p>`}
    ${others.map(({ sentence, remedy }) => html`<p><strong>${sentence}</strong> ${remedy ?? ''}</p>`)}
  </div>`
}

/** Returns how long the member has been down, or null if that is unknown. */
function computeDowntimeMs(
  { events, nowMs }: ConsoleState,
  { node, lastSeenMs }: MemberStatus,
): number | null {
  const left = events.findLast((event) => event.node === node && downKinds.has(event.kind))
  if (left !== undefined) return Math.max(0, nowMs - Date.parse(left.at))
  return lastSeenMs === neverSeenMs ? null : lastSeenMs
}

function stateText(snapshot: ConsoleState, member: MemberStatus): string {
  if (member.alive) return member.draining ? 'drains' : 'is well'
  const away = computeDowntimeMs(snapshot, member)
  const state = member.troubles.find(({ kind }) => downKinds.has(kind))?.kind ?? 'not heard yet'
  return away === null ? state : `${state} for ${formatDuration(away)}`
}

/** Renders a status icon inside a ring that shows the member's load. */
function statusIconHtml({ alive, node, loadPercent, troubles }: MemberStatus): Html {
  const load = alive ? Math.min(100, Math.round(loadPercent)) : 0
  const mark = alive
    ? troubles.length === 0
      ? 'M16 24.5l6 6 11-12'
      : 'M24 14v13M24 33v.5'
    : 'M17 17l14 14M31 17l-14 14'
  return html`<svg class="face" viewBox="0 0 48 48" role="img" aria-label="Load of ${node}: ${load} %">
    <circle class="rim" cx="24" cy="24" r="21" />
    <circle
      class="load"
      cx="24"
      cy="24"
      r="21"
      pathLength="100"
      stroke-dasharray="${load} 100"
      transform="rotate(-90 24 24)"
    />
    <circle class="skin" cx="24" cy="24" r="16" />
    <path d="${mark}" />
  </svg>`
}

function renderRoles(member: MemberStatus): Html[] {
  const roles: [boolean, string, string][] = [
    [member.primary, 'primary', 'It writes the orders'],
    [member.voter, 'voter', 'It keeps the orders'],
    [!member.voter && member.eligible, 'eligible', 'It may become a voter'],
    [member.draining, 'draining', 'It gives its shoppers to others'],
    [member.replaceable, 'replaceable', 'A new node may take its name and its place'],
  ]
  return roles
    .filter(([is]) => is)
    .map(([, role, title]) => html`<span class="badge ${role}" title="${title}">${role}</span> `)
}

/** Renders the member's health problems with their remedies, then informational notes. */
function renderNotes({ view }: ConsoleState, member: MemberStatus): Html[] {
  const wrong = member.troubles.map(
    ({ kind, sentence, remedy }) =>
      // The card's header already says that the member is down.
      html`<p class="wrong">
        ${downKinds.has(kind) ? '' : html`<strong>${sentence}</strong>`} ${remedy ?? ''}
      </p>`,
  )
  if (!member.alive) return wrong
  const { undeliveredCarts, oldestUndeliveredMs, capacity, capacityInUse, catalogVersion } = member
  const carts = undeliveredCarts === 1 ? 'A cart waits' : `${undeliveredCarts} carts wait`
  const notes = [
    oldestUndeliveredMs > backlogNoticeMs &&
      `${carts} for a copy on another node, for ${formatDuration(oldestUndeliveredMs)}. They travel as soon as all nodes are back.`,
    capacityInUse < capacity && `Gets fewer shoppers for a while: ${capacityInUse} of ${capacity}.`,
    catalogVersion < view.catalog.version &&
      `Has catalog version ${catalogVersion} of ${view.catalog.version}.`,
  ]
  return [
    ...wrong,
    ...notes.filter((note) => note !== false).map((note) => html`<p class="note">${note}</p>`),
  ]
}

function renderActions({
  node,
  alive,
  primary,
  voter,
  draining,
  replaceable,
  troubles,
}: MemberStatus): Html[] {
  const actions: [boolean, string, string][] = [
    [alive && voter && !primary && !draining, 'primary', 'Make primary'],
    [alive && !draining, 'drain', 'Drain'],
    // A member that drains because of a health problem resumes automatically, so it gets no button.
    [draining && troubles.every(({ kind }) => kind === 'replicating'), 'take', 'Take shoppers'],
    [!alive && !replaceable, 'succeed', 'Disk is lost'],
    [true, 'remove', 'Remove'],
  ]
  return actions
    .filter(([is]) => is)
    .map(([, action, label]) => html`<a href="/admin/cluster/${node}/${action}">${label}…</a> `)
}

function memberCard(snapshot: ConsoleState, member: MemberStatus): Html {
  const { node, url, alive, users, carts, troubles } = member
  const count = (value: number, one: string): string => `${value} ${one}${value === 1 ? '' : 's'}`
  const isWrong = troubles.length > 0
  return html`<article
    id="member-${node}"
    class="member ${alive ? '' : 'away'} ${isWrong ? 'troubled' : ''}"
    data-member="${node}"
    data-url="${url}"
  >
    <header>
      ${statusIconHtml(member)}
      <h3>
        <a href="${url}/cluster">${node}</a>
        <small>${stateText(snapshot, member)}</small>
      </h3>
      <span class="roles">${renderRoles(member)}</span>
    </header>
    ${renderNotes(snapshot, member)}
    <p class="counts">
      ${alive ? html`${count(users, 'shopper')} · ${count(carts, 'cart')} · load ${Math.round(member.loadPercent)} %` : ''}
    </p>
    <nav aria-label="Actions for ${node}">${renderActions(member)}</nav>
  </article>`
}

function eventHtml(nowMs: number, { at, kind, sentence }: ClusterEvent): Html {
  const agoMs = Math.max(0, nowMs - Date.parse(at))
  return html`<li class="${kind}">
    <time datetime="${at}">${at.slice(11, 19)}</time>
    <span>${sentence}</span>
    <small>${agoMs < 10_000 ? 'just now' : `${formatDuration(agoMs)} ago`}</small>
  </li>`
}

function detailsHtml(view: ClusterView): Html {
  const { primary, catalog, orders } = view
  return descriptionList({
    Primary: primary?.node ?? 'none right now',
    Orders: orders === null ? 'not a voter' : orders.count.toLocaleString('en'),
    Catalog: `version ${catalog.version}`,
    'Log applied': `${view.appliedIndex} of ${view.commitIndex}`,
    Term: view.term,
    'All copies made': view.settled ? 'yes' : 'not yet',
  })
}

/** Renders the operations console: cluster health, members, charts and recent events. */
export function consoleView({ node, now }: AppContext): View {
  const view = node.cluster.view()
  const events = node.clusterEvents.after()
  const snapshot = { view, events, nowMs: now() }
  const aliveCount = view.members.filter(({ alive }) => alive).length
  const body = html`<section
    id="cluster"
    hx-get="/cluster"
    hx-trigger="refresh"
    hx-select="#cluster"
    hx-swap="outerMorph"
  >
    ${healthHtml(view)}
    <h2>Nodes <small>${aliveCount} of ${view.members.length} alive, as ${view.node} sees it</small></h2>
    <div class="nodes">${view.members.map((member) => memberCard(snapshot, member))}</div>
    <h2>The last hour</h2>
    ${chartsHtml(node.history.read())}
    <h2>Events <small>times in UTC, as in the logs</small></h2>
    <div role="log" aria-label="Events, newest first">
      <ol id="events" class="events">
        ${events
          .slice(-eventsMax)
          .toReversed()
          .map((event) => eventHtml(snapshot.nowMs, event))}
      </ol>
    </div>
    <h2>Details</h2>
    ${detailsHtml(view)}
  </section>`
  return { title: 'Cluster', body, scripts: ['cluster.js'], styles: ['cluster.css'] }
}
