/** Makes, changes and shows webhooks, at any node. */
import { Fault, isFault } from '../kit/faults.ts'
import { withoutAbsent } from '../kit/id-schemas.ts'
import type { MemberId } from '../kit/ids.ts'
import { instantText } from '../log/outcome.ts'
import type { PeerResponseOf } from '../network/messages.ts'
import { WebhookDuty } from './duty.ts'
import type { WebhookContext } from './duty.ts'
import { Sending } from './sending.ts'
import { newSecret } from './signature.ts'
import { webhookPreference, webhookSecretsMax, webhooksMax } from './webhook.ts'
import type { Delivery, Webhook, WebhookView, WebhookWish } from './webhook.ts'

/** While a receiver changes over to the new secret. */
const oldSecretMs = 86_400_000
/** Somebody waits for it, and looks again. */
const answerTimeoutMs = 2_000

type Report = PeerResponseOf<'webhooks'>

/** Each method may also fail with `no-primary`, `outcome-unknown`, and `conflict` while a member runs a release without webhooks. */
export class WebhookService {
  readonly #context: WebhookContext
  readonly #sending: Sending
  readonly #duty: WebhookDuty

  constructor(context: WebhookContext) {
    this.#context = context
    this.#sending = new Sending(context)
    const switchOff = async (name: string, why: string): Promise<void> => {
      const off = { at: instantText(context.clock.wallMs()), why }
      await this.#change(name, (webhook) => (webhook === null ? null : { ...webhook, off }))
    }
    this.#duty = new WebhookDuty({ ...context, sending: this.#sending, switchOff })
    context.preferences.onChange(() => this.#sending.keep(new Set(Object.keys(this.#all()))))
    context.peers.answer({ webhooks: async (_from, { name }) => this.#report(name) })
  }

  start(): void {
    this.#duty.start()
  }

  counts(): ReturnType<WebhookDuty['counts']> {
    return this.#duty.counts()
  }

  async list(): Promise<WebhookView[]> {
    const webhooks = Object.entries(this.#all())
    if (webhooks.length === 0) return []
    const states = (await this.#ask(null)).find((report) => report.states !== null)?.states ?? []
    return webhooks
      .toSorted(([one], [other]) => (one < other ? -1 : 1))
      .map(([name, { url, events, off }]) => {
        const state = states.find((known) => known.name === name)?.state ?? null
        return { name, url, events, off, state }
      })
  }

  /** Null when there is none. The last deliveries come first. */
  async find(name: string): Promise<(WebhookView & { readonly deliveries: readonly Delivery[] }) | null> {
    const webhook = this.#named(name)
    if (webhook === null) return null
    const reports = await this.#ask(name)
    const { url, events, off } = webhook
    const states = reports.find((report) => report.states !== null)?.states ?? []
    const deliveries = reports
      .flatMap((report) => report.deliveries)
      .toSorted((one, other) => (one.at > other.at ? -1 : 1))
    const state = states.find((known) => known.name === name)?.state ?? null
    return { name, url, events, off, state, deliveries }
  }

  /**
   * Resolves with the secret of a new webhook, and null for one that is there. A new one hears of what comes from now on. With the key of a
   * `request` it has to be new. Only the same request may come again, and gets the same secret. Faults `conflict`, and
   * `invalid-request` for a URL that delivery would refuse.
   */
  async save(name: string, { url, events, isOn }: WebhookWish, request?: string): Promise<string | null> {
    const { random, clock } = this.#context
    // A webhook can always be switched off.
    const message = isOn || this.#named(name)?.url !== url ? await this.#context.checkUrl(url) : null
    if (message !== null)
      throw new Fault('invalid-request', `url: ${message}`, { errors: [{ path: 'url', message }] })
    const fresh = { secret: newSecret(random), endsAtMs: null, ...withoutAbsent({ request }) }
    const after = await this.#place('latest')
    let shown: string | null = null
    await this.#change(name, (before) => {
      const off = isOn ? null : (before?.off ?? { at: instantText(clock.wallMs()), why: null })
      const wish = { url, events: [...events], off }
      const newest = before?.secrets[0] ?? fresh
      const isOwn = newest === fresh || (request !== undefined && newest.request === request)
      if (request !== undefined && !isOwn) throw new Fault('conflict', `there is a webhook ${name} already`)
      shown = isOwn ? newest.secret : null
      if (before !== null) return { ...before, ...wish }
      if (Object.keys(this.#all()).length >= webhooksMax)
        throw new Fault('conflict', `a shop has at most ${webhooksMax} webhooks`)
      return { ...wish, secrets: [fresh], run: this.#run(after) }
    })
    return shown
  }

  /** Also when there is none. */
  async delete(name: string): Promise<void> {
    await this.#change(name, () => null)
  }

  /** Makes another secret. The old one signs for another day, beside it. Fault `not-found`. */
  async renewSecret(name: string): Promise<string> {
    const { random, clock } = this.#context
    const secret = newSecret(random)
    const nowMs = clock.wallMs()
    await this.#changeKnown(name, (webhook) => {
      const old = webhook.secrets
        .map((one) => ({ ...one, endsAtMs: one.endsAtMs ?? nowMs + oldSecretMs }))
        .filter(({ endsAtMs }) => endsAtMs > nowMs)
      // The oldest is the one in use, however often somebody asked for another.
      const kept = old.slice(1 - webhookSecretsMax)
      return { ...webhook, secrets: [{ secret, endsAtMs: null }, ...kept] }
    })
    return secret
  }

  /** Sends everything after a place of the feed once more. Faults `not-found`, `too-old`, `other-timeline`. */
  async replay(name: string, after: number | 'latest' | null): Promise<void> {
    const place = await this.#place(after)
    await this.#changeKnown(name, (webhook) => ({ ...webhook, run: this.#run(place) }))
  }

  /** Sends an event that means nothing, from this node. Fault `not-found`. */
  async test(name: string): Promise<Delivery> {
    const webhook = this.#named(name)
    if (webhook === null) throw unknown(name)
    const { random, clock } = this.#context
    const event = { number: 0, at: instantText(clock.wallMs()), type: 'webhook.test', subject: name }
    const id = `test-${Buffer.from(random.bytes(8)).toString('hex')}`
    return await this.#sending.send(name, webhook, event, id)
  }

  // ---------------------------------------------------------------- settings

  #all(): { readonly [name: string]: Webhook } {
    return this.#context.preferences.read(webhookPreference).value
  }

  #named(name: string): Webhook | null {
    return webhookIn(this.#all(), name)
  }

  #run(after: number): Webhook['run'] {
    return { id: Buffer.from(this.#context.random.bytes(8)).toString('hex'), after }
  }

  /** A place that the feed has. */
  async #place(after: number | 'latest' | null): Promise<number> {
    const { feed } = this.#context
    const { events, next } = await feed.read({ after, types: [], limit: 1 })
    if (after === 'latest') return next
    return after ?? (events[0]?.number ?? next + 1) - 1
  }

  async #changeKnown(name: string, edit: (webhook: Webhook) => Webhook): Promise<void> {
    await this.#change(name, (webhook) => {
      if (webhook === null) throw unknown(name)
      return edit(webhook)
    })
  }

  /** `edit`: null is a webhook that isn't there. Somebody else may change another one meanwhile, so it may be called again. */
  async #change(name: string, edit: (webhook: Webhook | null) => Webhook | null): Promise<void> {
    await this.#context.preferences.update(webhookPreference, (all) => {
      const { [name]: _before, ...others } = all
      const after = edit(webhookIn(all, name))
      return after === null ? others : { ...others, [name]: after }
    })
  }

  // ---------------------------------------------------------------- how they are

  #report(name: string | null): Report {
    return {
      states: this.#duty.states(),
      deliveries: name === null ? [] : [...this.#sending.deliveries(name)],
    }
  }

  /** The reports of all members that answer: the primary knows the webhooks' state, and earlier primaries know what they sent. */
  async #ask(name: string | null): Promise<Report[]> {
    const { selfId, members, presence } = this.#context
    const others = members.list().filter(({ id }) => id !== selfId && presence.alive(id))
    const answers = await Promise.all(others.map(({ id }) => this.#askMember(id, name)))
    return [this.#report(name), ...answers.filter((answer) => answer !== null)]
  }

  async #askMember(member: MemberId, name: string | null): Promise<Report | null> {
    try {
      return await this.#context.peers.ask(member, { kind: 'webhooks', name }, { timeoutMs: answerTimeoutMs })
    } catch (error) {
      if (isFault(error)) return null
      throw error
    }
  }
}

/** A webhook may be called `constructor`, which every object has. */
function webhookIn(all: { readonly [name: string]: Webhook }, name: string): Webhook | null {
  return Object.hasOwn(all, name) ? (all[name] ?? null) : null
}

function unknown(name: string): Fault {
  return new Fault('not-found', `there is no webhook ${name}`)
}
