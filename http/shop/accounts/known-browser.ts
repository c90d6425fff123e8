/**
 * Remembers that a browser has logged in to an account whose email address is not verified. A password reset
 * in that browser keeps the account, because its user has entered the account's data. The cookie outlasts a
 * logout, and grants nothing without the link of a reset.
 */

import { z } from 'zod'
import { signToken, verifyToken } from '#http/core/auth/tokens.ts'
import type { AppRequest } from '#http/core/context.ts'
import type { UserInfo } from '#node/shop/accounts/account.ts'
import type { UserId } from '#util/ids.ts'

const cookieName = 'souk_known'
const cookieMaxAgeSeconds = 365 * 86_400
/** The most accounts that one browser is known to. The one with the oldest login is forgotten first. */
const accountsMax = 4

/** `k` has the ids of the accounts. The tokens of links have other claims, so neither passes as the other. */
const claimsSchema = z.object({ k: z.array(z.string()) })

function listKnown({ shop, context }: AppRequest): string[] {
  const token = shop.cookies.read(context, cookieName) ?? ''
  return claimsSchema.safeParse(verifyToken(shop.signer, 'password', token)).data?.k ?? []
}

/**
 * Returns the Set-Cookie values for a login. A verified account needs none, because a reset always keeps it.
 */
export function rememberBrowser(request: AppRequest, { id, isEmailVerified }: UserInfo): string[] {
  if (isEmailVerified) return []
  const { shop, context } = request
  const known = [...listKnown(request).filter((other) => other !== id), id].slice(-accountsMax)
  const token = signToken(shop.signer, 'password', { k: known })
  return [shop.cookies.create(context, cookieName, token, { sameSite: 'Lax', maxAge: cookieMaxAgeSeconds })]
}

/** Returns whether the request has a session of the account, or comes from a browser that has had one. */
export function isKnownTo(request: AppRequest, user: UserId): boolean {
  const credentials = request.shop.auth.authenticate(request.context)
  return (
    (credentials.kind === 'session' && credentials.claims.user === user) || listKnown(request).includes(user)
  )
}
