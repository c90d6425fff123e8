/**
 * The customers' email, through an SMTP server that fails every third message, and keeps deferring some
 * addresses.
 */

import { crc32 } from 'node:zlib'
import { controlAddress } from '#node/shop/mail/classify.ts'
import { compareWithMailbox } from '#test/chaos/checkers/mail.ts'
import { noteStuck, readPlacedOrders } from '#test/chaos/final.ts'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { MailRecord } from '#test/chaos/provider-records.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'

const failsEvery = 3
const confirmationSubject = /^Subject: Order (\S+) confirmed\r$/m

/**
 * Returns whether the server defers an address until all others have their confirmations. It does so for a
 * quarter of the customers.
 *
 * The server never defers the address with which Souk probes it. Otherwise Souk would conclude that the server
 * refuses everybody, and would retry only one email at a time, with up to 200 seconds between them.
 */
function isDeferred(address: string): boolean {
  return address !== controlAddress && crc32(address) % 4 === 0
}

/** Runs the SMTP server, and records the confirmations that it gets. */
export class Mailboxes {
  readonly #cluster: ChaosCluster
  readonly #server = new TestSmtpServer()
  #deferrals = 0

  constructor(cluster: ChaosCluster) {
    this.#cluster = cluster
  }

  /** Starts the server. Returns the environment variables that point a node at it. */
  async start(): Promise<{ readonly [name: string]: string }> {
    const host = this.#cluster.network.clients
    const server = await this.#server.listen(host)
    server.failsEvery = failsEvery
    server.defers = (address) => {
      this.#deferrals += Number(isDeferred(address))
      return isDeferred(address)
    }
    return { SOUK_SMTP_URL: `smtp://${host}:${server.port}?tls=off` }
  }

  /** Sets the sender, and waits until email is on. Call it before any order is placed. */
  async open(): Promise<void> {
    await this.#setSender('shop@chaos.test')
    await until('email is on', async () => {
      const status = await this.#cluster.administer('/api/admin/mail', { method: 'GET' })
      return (status.json as { enabled: boolean }).enabled ? null : 'it is off'
    })
  }

  async #setSender(senderAddress: string): Promise<void> {
    // The shoppers place more unpaid orders than the default limits would confirm.
    const limits = { unverifiedPerAddressMax: 100_000, unverifiedPerHourMax: 100_000 }
    const json = { senderAddress, merchantAddress: null, ...limits }
    await this.#cluster.administer('/api/admin/mail/settings', {
      method: 'PUT',
      headers: { 'if-match': '*' },
      json,
    })
  }

  /** Ends the failures, because each one doubles the wait for an email. */
  heal(): void {
    this.#server.failsEvery = 0
  }

  /** Waits for the confirmation of every order, and records them. Call it once all orders are decided. */
  async record(): Promise<void> {
    const { recorder } = this.#cluster
    const placed = await readPlacedOrders(this.#cluster)
    const orders = placed.map(({ number, contact }) => ({
      number: number ?? '',
      email: contact?.email ?? '',
    }))
    const read = (): MailRecord => ({
      orders,
      confirmations: this.#server.mails.flatMap(({ source, to, messageId }) => {
        const number = confirmationSubject.exec(source)?.[1]
        return number === undefined ? [] : [{ number, to, messageId }]
      }),
      failures: this.#server.failureCount,
      deferrals: this.#deferrals,
    })
    const findMissing = (): string | null => {
      const confirmed = new Set(read().confirmations.map(({ number }) => number))
      return orders.find(({ number, email }) => !isDeferred(email) && !confirmed.has(number))?.number ?? null
    }
    await noteStuck(this.#cluster, () =>
      until('every order is confirmed, except the deferred ones', async () => findMissing()),
    )
    this.#server.defers = () => false
    // A changed setting ends the backoff.
    await this.#setSender('orders@chaos.test')
    await noteStuck(this.#cluster, () =>
      until('every order is confirmed', async () => [...compareWithMailbox(read())][0] ?? null),
    )
    recorder.add({ type: 'final', of: 'mail', record: read(), atMs: recorder.nowMs() })
  }

  async close(): Promise<void> {
    await this.#server.close()
  }
}
