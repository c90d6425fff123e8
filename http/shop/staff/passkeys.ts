/**
 * Registers and verifies passkeys (WebAuthn). The WebAuthn library is loaded lazily, when a node first
 * verifies a passkey.
 */

import { randomUUID } from 'node:crypto'
import { isIP } from 'node:net'
import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { publicFile } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Passkey, Person } from '#node/shop/staff/person.ts'
import { minuteMs } from '#util/durations.ts'
import { SoukError, notFound, conflict } from '#util/errors.ts'

/** The script of `passkeyForm`. */
export const passkeyScript = defineAsset('passkeys.js', import.meta.resolve('./passkeys.js'))
/** Where the script gets a challenge. */
export const challengePath = '/admin/login/challenge'

const challengeLifetimeMs = 5 * minuteMs
const passkeysMax = 5
/**
 * The length limit of a passkey's public key and of its credential id, in base64url characters. It is enough
 * for an RSA key of 4,096 bits, and for the ids of common authenticators.
 */
const keyLengthMax = 800
/** The accepted signature algorithms, by their COSE identifiers: EdDSA, ES256 and RS256. */
const algorithms = [-8, -7, -257]

const challengeSchema = z.object({ atMs: z.number() })
const credentialSchema = z.object({
  id: z.string().max(keyLengthMax),
  rawId: z.string(),
  type: z.literal('public-key'),
})
const clientDataJSON = z.string()
const registrationSchema = credentialSchema.extend({
  response: z.object({ clientDataJSON, attestationObject: z.string() }),
})
const assertionSchema = credentialSchema.extend({
  response: z.object({ clientDataJSON, authenticatorData: z.string(), signature: z.string() }),
})

/**
 * Returns a challenge in base64url. It is signed, so any node can verify it, and an anonymous request stores
 * nothing.
 */
export function createChallenge({ staffTokens, node }: AppContext): string {
  const token = staffTokens.sign('challenge', { atMs: node.clusterTime.nowMs(), nonce: randomUUID() })
  return Buffer.from(token).toString('base64url')
}

/** Returns the cluster time of the challenge that a browser signed. Throws if it is forged or expired. */
function readChallenge({ staffTokens, node }: AppContext, clientData: string): number {
  const decode = (text: string): string => Buffer.from(text, 'base64url').toString()
  const { challenge } = z.object({ challenge: z.string() }).parse(JSON.parse(decode(clientData)))
  const claims = staffTokens.verify('challenge', challengeSchema, decode(challenge))
  if (claims === null || claims.atMs + challengeLifetimeMs <= node.clusterTime.nowMs())
    throw new Error('the challenge is invalid or has expired')
  return claims.atMs
}

/**
 * Returns the origins at which passkeys work. These are the admin's URL if it uses HTTPS and a domain name,
 * and localhost if the admin's URL or this request uses it.
 */
function listOrigins({ shop, context }: AppRequest): URL[] {
  const configured = new URL(shop.adminUrl)
  const requested = new URL(context.req.url)
  const isDomain = isIP(configured.hostname.replaceAll(/[[\]]/g, '')) === 0
  const locals = [configured, requested].filter(({ hostname }) => hostname === 'localhost')
  return isDomain && configured.protocol === 'https:' ? [configured, ...locals] : locals
}

function getExpectations(request: AppRequest) {
  const origins = listOrigins(request)
  return {
    expectedOrigin: origins.map(({ origin }) => origin),
    // Also accept the shop's host name as the RP ID, because passkeys created before `--admin-url` was set
    // are bound to it. That is safe: the origin check still rejects a request made by a third-party script in
    // the storefront.
    expectedRPID: [...origins, new URL(request.shop.shopUrl)].map(({ hostname }) => hostname),
    // Skip the library's check of the challenge, because `readChallenge` verifies it.
    expectedChallenge: () => true,
  }
}

function notAccepted(): SoukError {
  return new SoukError('unauthorized', t('the passkey was not accepted; try again'))
}

/**
 * Runs a verification. The library throws plain errors for any invalid input.
 * @throws `unauthorized`
 */
async function verifying<Result>(
  { logger }: AppContext,
  verify: () => Promise<Result | null>,
): Promise<Result> {
  const result = await verify().catch((error: unknown) => {
    logger.debug({ reason: String(error).slice(0, 200) }, 'rejected a passkey')
    return null
  })
  if (result === null) throw notAccepted()
  return result
}

/**
 * Adds the passkey that a browser has created. It also ends the person's existing sessions, which were
 * started without this passkey.
 * @throws `unauthorized`, `conflict`
 */
export async function addPasskey(
  request: AppRequest,
  person: Person,
  name: string,
  json: string,
): Promise<Person> {
  const { shop } = request
  const passkey = await verifying(shop, async (): Promise<Passkey | null> => {
    const response = { ...registrationSchema.parse(JSON.parse(json)), clientExtensionResults: {} }
    readChallenge(shop, response.response.clientDataJSON)
    const { verifyRegistrationResponse } = await import('@simplewebauthn/server')
    const { decodeAttestationObject } = await import('@simplewebauthn/server/helpers')
    const attestation = decodeAttestationObject(Buffer.from(response.response.attestationObject, 'base64url'))
    // Reject an attestation with certificates. The registration options ask for none, and verifying them
    // could make this node fetch URLs that they contain.
    if (!['none', 'packed'].includes(attestation.get('fmt')) || attestation.get('attStmt').get('x5c'))
      return null
    const checks = {
      ...getExpectations(request),
      expectedRPID: listOrigins(request).map((origin) => origin.hostname),
      requireUserVerification: false,
      supportedAlgorithmIDs: algorithms,
    }
    const { registrationInfo } = await verifyRegistrationResponse({ response, ...checks })
    if (registrationInfo === undefined) return null
    const { id, counter, publicKey: bytes } = registrationInfo.credential
    const publicKey = Buffer.from(bytes).toString('base64url')
    if (Math.max(id.length, publicKey.length) > keyLengthMax) return null
    const { rpID: rpId } = registrationInfo
    return { id, publicKey, counter, rpId, name, createdAt: shop.people.now() }
  })
  return await shop.people.changeOwn(person, ({ passkeys, version }) => {
    if (findHolder(shop, passkey.id) !== undefined) throw conflict(t('this passkey was already added'))
    if (passkeys.length >= passkeysMax)
      throw conflict(t('you can have at most {count} passkeys; remove one first', { count: passkeysMax }))
    return { passkeys: [...passkeys, passkey], version: version + 1 }
  })
}

function findHolder({ people }: AppContext, id: string): Person | undefined {
  return people.list().find(({ passkeys }) => passkeys.some((passkey) => passkey.id === id))
}

/**
 * Verifies a passkey login, and returns the passkey's owner. It records the challenge as used through the
 * replicated log, so that the response can't be replayed at any node.
 * @param known The person who has already entered their password. If it is null, the passkey is the only
 * factor, so the device must have verified its user (by PIN or biometrics).
 * @throws `unauthorized`, or the errors of a log proposal
 */
export async function verifyPasskey(
  request: AppRequest,
  json: string,
  known: Person | null,
): Promise<Person> {
  const { shop } = request
  const { person, id, counter, atMs } = await verifying(shop, async () => {
    const response = { ...assertionSchema.parse(JSON.parse(json)), clientExtensionResults: {} }
    const challengeAtMs = readChallenge(shop, response.response.clientDataJSON)
    const holder = known ?? findHolder(shop, response.id)
    const passkey = holder?.passkeys.find((one) => one.id === response.id)
    if (holder === undefined || passkey === undefined) return null
    const credential = { ...passkey, publicKey: Buffer.from(passkey.publicKey, 'base64url') }
    const { verifyAuthenticationResponse } = await import('@simplewebauthn/server')
    const checks = { ...getExpectations(request), requireUserVerification: known === null }
    const { verified, authenticationInfo } = await verifyAuthenticationResponse({
      response,
      credential,
      ...checks,
    })
    return verified
      ? { person: holder, id: passkey.id, counter: authenticationInfo.newCounter, atMs: challengeAtMs }
      : null
  }).catch((error: unknown) => {
    shop.auth.accessLog.failed(request.context, known, 'passkey')
    throw error
  })
  return await shop.people.changeOwn(person, ({ passkeys, challengeAtMs }) => {
    if (atMs <= challengeAtMs) throw notAccepted()
    // Add a random `loginId`, so that no two logins write the same value. A write that leaves a setting
    // unchanged skips the conflict check. Without the id, two nodes could both accept the same passkey
    // response, since the second write would change nothing.
    const used = { challengeAtMs: atMs, loginId: randomUUID() }
    return { ...used, passkeys: passkeys.map((one) => (one.id === id ? { ...one, counter } : one)) }
  })
}

function toDescriptors(person: Person | null): object[] {
  return person?.passkeys.map(({ id }) => ({ type: 'public-key', id })) ?? []
}

/** Returns the browser's options for creating a passkey, without the challenge. */
export function toCreationOptions({ branding }: AppContext, person: Person): object {
  return {
    rp: { name: branding.brand.name },
    user: { id: Buffer.from(person.id).toString('base64url'), name: person.email, displayName: person.name },
    pubKeyCredParams: algorithms.map((alg) => ({ type: 'public-key', alg })),
    excludeCredentials: toDescriptors(person),
    authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' },
  }
}

/** Returns the browser's options for a login, without the challenge. `known` is as in `verifyPasskey`. */
export function toRequestOptions({ shop, context }: AppRequest, known: Person | null): object {
  const { hostname } = new URL(shop.adminUrl)
  const hasOnlyFormer =
    shop.hosts.findSide(context) === 'admin' &&
    known?.passkeys.every(({ rpId }) => rpId !== hostname) === true
  return {
    ...(hasOnlyFormer && { rpId: new URL(shop.shopUrl).hostname }),
    allowCredentials: toDescriptors(known),
    userVerification: known === null ? 'required' : 'preferred',
  }
}

/**
 * Serves the WebAuthn Level 3 "related origins" file. It lets the admin's host use passkeys that are bound to
 * the shop's host name, even if it is not a subdomain of that name.
 */
export const relatedOriginsFile = publicFile('/.well-known/webauthn', { cost: costs.file }, (shop) => {
  if (shop.hosts.adminUrl === null) throw notFound('there is no such file')
  return shop.responses.json({ origins: [shop.adminUrl] })
})

/**
 * Renders a form that asks the browser for a passkey, and submits it as `credential`. Where passkeys can't
 * work, the page shows an explanation instead.
 */
export function passkeyForm(request: AppRequest, action: string, options: object, content: Content): Html {
  const origins = listOrigins(request).map(({ origin }) => origin)
  const [origin] = origins
  const elsewhere =
    origin === undefined
      ? t(
          'Passkeys don’t work at an IP address or without HTTPS. Open the admin at localhost, or give the shop a public URL with a domain.',
        )
      : t('Passkeys need a current browser with JavaScript, and work only at {origin}.', { origin })
  const data = JSON.stringify({ options, origins, challengePath })
  return html`<div class="passkey">
    <form method="post" action="${action}" data-passkey="${data}" hidden>
      <input type="hidden" name="credential" />
      <p class="notice" role="alert" hidden>${t('No passkey was used. Try again.')}</p>
      ${content}
    </form>
    <p class="muted"><small>${elsewhere}</small></p>
  </div>`
}
