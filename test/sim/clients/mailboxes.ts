import { mailLimitMax, mailSetting } from '#node/shop/mail/mail.ts'
import { allOrders, voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'

const outageMinMs = 1_000
const outageMaxMs = 12_000
const setupAttemptsMax = 20
const setupPauseMs = 500
const merchantAddress = 'merchant@sim.test'
/** The shoppers place more unpaid orders than the default limits would confirm. */
const limits = { unverifiedPerAddressMax: mailLimitMax, unverifiedPerHourMax: mailLimitMax }

/**
 * Returns whether the SMTP server defers this email until the end of the run. It does so for a quarter of
 * the orders.
 */
function isDeferred(subject: string): boolean {
  return /[0-3]$/.test(subject)
}

/**
 * The shop's emails, through an SMTP server that fails every third time, has outages, and keeps deferring
 * some of them. Every order has its confirmation (P22).
 */
export class Mailboxes {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  /** Gives all nodes the SMTP server, and sets the addresses. Returns false if email does not start. */
  async switchOn(): Promise<boolean> {
    const { network } = this.#cluster
    network.hasSmtp = () => true
    network.mailServer.failsEvery = 3
    network.mailServer.refuse = ({ subject, isProbe }) =>
      isDeferred(subject) && !isProbe
        ? { failedAt: 'recipient', status: 450, text: '450 4.2.2 try again later' }
        : null
    return await this.#setSender('shop@sim.test')
  }

  async #setSender(senderAddress: string): Promise<boolean> {
    for (let attempt = 0; attempt < setupAttemptsMax; attempt += 1) {
      const { outcome } = await this.#client.callAnyNode(async ({ settings, mail }) => {
        await settings.update(mailSetting, () => ({ senderAddress, merchantAddress, ...limits }))
        return mail.isConfigured()
      })
      if (outcome.kind === 'done' && outcome.value) return true
      await this.#cluster.sleep(setupPauseMs)
    }
    return false
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const { mailServer } = this.#cluster.network
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(outageMinMs, outageMaxMs))
      mailServer.isDown = !mailServer.isDown
      this.#cluster.note(`the SMTP server ${mailServer.isDown ? 'goes down' : 'is back'}`)
    }
    mailServer.isDown = false
    mailServer.failsEvery = 0
  }

  /** Returns the Message-IDs under which each email has arrived. */
  #messageIds(): Map<string, Set<string>> {
    const ids = new Map<string, Set<string>>()
    for (const { to, subject, messageId } of this.#cluster.network.mailServer.mails) {
      const name = `${to === merchantAddress ? 'merchant' : 'customer'} ${subject}`
      ids.set(name, (ids.get(name) ?? new Set<string>()).add(messageId))
    }
    return ids
  }

  /** Waits for these emails. */
  async #expect(names: readonly string[], limitMs: number): Promise<void> {
    const findMissing = (): string | undefined => {
      const ids = this.#messageIds()
      return names.find((name) => !ids.has(name))
    }
    for (let waitedMs = 0; findMissing() !== undefined && waitedMs < limitMs; waitedMs += setupPauseMs)
      await this.#cluster.runFor(setupPauseMs)
    if (findMissing() !== undefined) this.#cluster.violation(`P22: the email ${findMissing()} was never sent`)
  }

  /**
   * Waits for the confirmation and the merchant's copy of every placed order, and checks that each has one
   * Message-ID. The others must arrive while the deferred ones still wait.
   */
  async check(limitMs: number): Promise<void> {
    const cluster = this.#cluster
    const incarnation = voters(cluster.incarnations())[0]?.incarnation
    const expected = [...(incarnation === undefined ? [] : allOrders(incarnation).values())]
      .filter(({ number }) => number !== null)
      .flatMap(({ id }) => [`customer order.placed ${id}`, `merchant order.placed ${id}`])
    await this.#expect(
      expected.filter((name) => !isDeferred(name)),
      limitMs,
    )
    cluster.network.mailServer.refuse = () => null
    // A changed setting ends the backoff.
    await cluster.finish(this.#setSender('orders@sim.test'), limitMs)
    await this.#expect(expected, limitMs)
    const confirmations = [...this.#messageIds()].filter(([name]) => expected.includes(name))
    const ids = new Set(confirmations.flatMap(([, own]) => [...own]))
    if (ids.size !== confirmations.length || confirmations.some(([, own]) => own.size > 1))
      cluster.violation(`P22: ${confirmations.length} confirmations have ${ids.size} Message-IDs`)
  }
}
