/** People who log in to the admin, and their passkeys. */

import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto'
import { asAdmin, fetchFrom, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient } from './admin-client.ts'

export const password = 'correct horse battery'
export const staffPath = '/api/admin/staff'

export const toEmail = (name: string): string => `${name.toLowerCase()}@example.org`
export const readToken = (text: string): string => /token=([\w.-]+)/.exec(text)?.[1] ?? ''

/** Invites a person with the admin token, and returns their id and the token of their link. */
export async function invite(app: TestNode, name: string, role: string, headers: object = asAdmin) {
  const body = { name, email: toEmail(name), role }
  const { json, text } = await fetchFrom(app, staffPath, { headers: { ...headers }, json: body })
  return { id: String(json['id']), token: readToken(text) }
}

/** Invites a person, and returns the browser in which they have accepted. */
export async function hire(app: TestNode, name: string, role: string) {
  const { id, token } = await invite(app, name, role)
  const client = new AdminClient(app)
  await client.post('/admin/new-password', { token, password })
  return { id, client }
}

/** Creates or changes an API key. Returns the headers for a new one. */
export async function createKey(app: TestNode, name: string, role = 'operator', by: object = asAdmin) {
  const { json } = await fetchFrom(app, `/api/admin/keys/${name}`, {
    method: 'PUT',
    headers: { ...by },
    json: { role },
  })
  return { authorization: `Bearer ${String(json['key'])}` }
}

/** Advances a node's cluster time and its calendar, and stops them there. */
export function skip({ node: { clusterTime } }: TestNode, ms: number): void {
  for (const clock of ['nowMs', 'calendarMs'] as const) {
    const atMs = clusterTime[clock]() + ms
    clusterTime[clock] = () => atMs
  }
}

/** Submits the login form in a new browser. */
export async function logIn(app: TestNode, name: string, given = password) {
  const client = new AdminClient(app)
  const response = await client.post('/admin/login/password', { email: toEmail(name), password: given })
  return { client, response }
}

/** Returns whether a browser can open a page that every role may. */
export async function isLoggedIn(client: AdminClient, at?: TestNode): Promise<boolean> {
  return (await client.get('/admin/products', at)).status === 200
}

const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest()
const encode = (bytes: Buffer): string => bytes.toString('base64url')
const hex = (text: string): Buffer => Buffer.from(text, 'hex')

/** A passkey for `https://shop.test` whose counter stays 0, like those that sync between devices. */
export class SoftwarePasskey {
  static readonly origin = 'https://shop.test'
  readonly id = encode(randomBytes(16))
  readonly #keys = generateKeyPairSync('ed25519')

  /** Adds the passkey to the profile of whoever is logged in. */
  async enroll(client: AdminClient): Promise<TestResponse> {
    const { x = '' } = this.#keys.publicKey.export({ format: 'jwk' })
    // In CBOR: the COSE key of Ed25519, and `{ fmt: 'none', attStmt: {}, authData }`.
    const key = [hex('a4010103272006215820'), Buffer.from(x, 'base64url')]
    const data = Buffer.concat([
      this.#head(0x45),
      Buffer.alloc(16),
      hex('0010'),
      Buffer.from(this.id, 'base64url'),
      ...key,
    ])
    const start = hex('a363666d74646e6f6e656761747453746d74a068617574684461746158')
    const attestationObject = encode(Buffer.concat([start, Buffer.from([data.length]), data]))
    const clientDataJSON = encode(await this.#describeClient(client, 'create', SoftwarePasskey.origin))
    const credential = this.#toJson({ clientDataJSON, attestationObject })
    return await client.post('/admin/profile/add-passkey', { passkeyName: 'Phone', credential })
  }

  /** Signs a new challenge. */
  async assert(
    client: AdminClient,
    { isVerified = true, origin = SoftwarePasskey.origin } = {},
  ): Promise<string> {
    const data = this.#head(isVerified ? 0x05 : 0x01)
    const clientData = await this.#describeClient(client, 'get', origin)
    const signature = encode(sign(null, Buffer.concat([data, sha256(clientData)]), this.#keys.privateKey))
    return this.#toJson({ clientDataJSON: encode(clientData), authenticatorData: encode(data), signature })
  }

  #head(flags: number): Buffer {
    return Buffer.concat([sha256('shop.test'), Buffer.from([flags, 0, 0, 0, 0])])
  }

  async #describeClient(client: AdminClient, type: string, origin: string): Promise<Buffer> {
    const { json } = await client.get('/admin/login/challenge')
    return Buffer.from(JSON.stringify({ type: `webauthn.${type}`, challenge: json['challenge'], origin }))
  }

  #toJson(response: object): string {
    return JSON.stringify({ id: this.id, rawId: this.id, type: 'public-key', response })
  }
}
