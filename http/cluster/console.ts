/** The operations console: how the cluster is, what to do, and what happened. */
import { html } from 'hono/html'
import type { ClusterEvent } from '../../node/cluster/operators/event.ts'
import { neverHeardMs } from '../../node/cluster/view.ts'
import type { ClusterView, MemberView } from '../../node/cluster/view.ts'
import { durationText } from '../../node/kit/duration-text.ts'
import type { Html, View } from '../page/layout.ts'
import { facts } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import { chartsHtml } from './charts.ts'

const eventsMax = 50
/** A cart waits this long for a member that is restarted, and nothing is wrong. */
const waitsForLongMs = 60_000
const absences = new Set(['dead', 'silent', 'stopped'])

type Look = { readonly view: ClusterView; readonly events: readonly ClusterEvent[]; readonly nowMs: number }

function conditionHtml({ condition }: ClusterView): Html {
  const [worst, ...lesser] = condition.troubles
  // The sentence names their nodes already, and each node says the rest.
  const others = lesser.filter(({ nodes }) => !nodes.every((node) => worst?.nodes.includes(node)))
  return html`<div class="condition ${condition.state}" role="status">
    <h1>${condition.sentence}</h1>
    ${condition.remedy === null ? '' : html`<p>${condition.remedy}</p>`}
    ${others.map(({ sentence, remedy }) => html`<p><strong>${sentence}</strong> ${remedy ?? ''}</p>`)}
  </div>`
}

/** How long the member has been away; null when nobody knows. */
function awayMs({ events, nowMs }: Look, { node, lastSeenMs }: MemberView): number | null {
  const left = events.findLast((event) => event.node === node && absences.has(event.kind))
  if (left !== undefined) return Math.max(0, nowMs - Date.parse(left.at))
  return lastSeenMs === neverHeardMs ? null : lastSeenMs
}

function stateText(look: Look, member: MemberView): string {
  if (member.alive) return member.draining ? 'drains' : 'is well'
  const away = awayMs(look, member)
  const state = member.troubles.find(({ kind }) => absences.has(kind))?.kind ?? 'not heard yet'
  return away === null ? state : `${state} for ${durationText(away)}`
}

/** A face in a ring that shows the load. */
function faceHtml({ alive, node, loadPercent, troubles }: MemberView): Html {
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

function rolesOf(member: MemberView): Html[] {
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

/** The member's troubles with their remedies, then the notes that only inform. */
function notesOf({ view }: Look, member: MemberView): Html[] {
  const wrong = member.troubles.map(
    ({ kind, sentence, remedy }) =>
      // The state of the node says that it is away.
      html`<p class="wrong">
        ${absences.has(kind) ? '' : html`<strong>${sentence}</strong>`} ${remedy ?? ''}
      </p>`,
  )
  if (!member.alive) return wrong
  const { undeliveredCarts, oldestUndeliveredMs, capacity, capacityInUse, catalogVersion } = member
  const carts = undeliveredCarts === 1 ? 'A cart waits' : `${undeliveredCarts} carts wait`
  const notes = [
    oldestUndeliveredMs > waitsForLongMs &&
      `${carts} for a copy on another node, for ${durationText(oldestUndeliveredMs)}. They travel as soon as all nodes are back.`,
    capacityInUse < capacity && `Gets fewer shoppers for a while: ${capacityInUse} of ${capacity}.`,
    catalogVersion < view.catalog.version &&
      `Has catalog version ${catalogVersion} of ${view.catalog.version}.`,
  ]
  return [
    ...wrong,
    ...notes.filter((note) => note !== false).map((note) => html`<p class="note">${note}</p>`),
  ]
}

function actionsOf({ node, alive, primary, voter, draining, replaceable, troubles }: MemberView): Html[] {
  const actions: [boolean, string, string][] = [
    [alive && voter && !primary && !draining, 'primary', 'Make primary'],
    [alive && !draining, 'drain', 'Drain'],
    // One that drains by itself takes them again when its trouble is over.
    [draining && troubles.every(({ kind }) => kind === 'replicating'), 'take', 'Take shoppers'],
    [!alive && !replaceable, 'succeed', 'Disk is lost'],
    [true, 'remove', 'Remove'],
  ]
  return actions
    .filter(([is]) => is)
    .map(([, action, label]) => html`<a href="/admin/cluster/${node}/${action}">${label}…</a> `)
}

function memberCard(look: Look, member: MemberView): Html {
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
      ${faceHtml(member)}
      <h3>
        <a href="${url}/cluster">${node}</a>
        <small>${stateText(look, member)}</small>
      </h3>
      <span class="roles">${rolesOf(member)}</span>
    </header>
    ${notesOf(look, member)}
    <p class="counts">
      ${alive ? html`${count(users, 'shopper')} · ${count(carts, 'cart')} · load ${Math.round(member.loadPercent)} %` : ''}
    </p>
    <nav aria-label="Actions for ${node}">${actionsOf(member)}</nav>
  </article>`
}

function eventHtml(nowMs: number, { at, kind, sentence }: ClusterEvent): Html {
  const agoMs = Math.max(0, nowMs - Date.parse(at))
  return html`<li class="${kind}">
    <time datetime="${at}">${at.slice(11, 19)}</time>
    <span>${sentence}</span>
    <small>${agoMs < 10_000 ? 'just now' : `${durationText(agoMs)} ago`}</small>
  </li>`
}

function detailsHtml(view: ClusterView): Html {
  const { primary, catalog, orders } = view
  return facts({
    Primary: primary?.node ?? 'none right now',
    Orders: orders === null ? 'not a voter' : orders.count.toLocaleString('en'),
    Catalog: `version ${catalog.version}`,
    'Log applied': `${view.appliedIndex} of ${view.commitIndex}`,
    Term: view.term,
    'All copies made': view.settled ? 'yes' : 'not yet',
  })
}

export function consoleView({ replica, now }: Shop): View {
  const view = replica.cluster.view()
  const events = replica.clusterEvents.after()
  const look = { view, events, nowMs: now() }
  const aliveCount = view.members.filter(({ alive }) => alive).length
  const body = html`<section
    id="cluster"
    hx-get="/cluster"
    hx-trigger="refresh"
    hx-select="#cluster"
    hx-swap="outerMorph"
  >
    ${conditionHtml(view)}
    <h2>Nodes <small>${aliveCount} of ${view.members.length} alive, as ${view.node} sees it</small></h2>
    <div class="nodes">${view.members.map((member) => memberCard(look, member))}</div>
    <h2>The last hour</h2>
    ${chartsHtml(replica.history.read())}
    <h2>Events <small>times in UTC, as in the logs</small></h2>
    <div role="log" aria-label="Events, newest first">
      <ol id="events" class="events">
        ${events
          .slice(-eventsMax)
          .toReversed()
          .map((event) => eventHtml(look.nowMs, event))}
      </ol>
    </div>
    <h2>Details</h2>
    ${detailsHtml(view)}
  </section>`
  return { title: 'Cluster', body, scripts: ['cluster.js'], styles: ['cluster.css'] }
}
