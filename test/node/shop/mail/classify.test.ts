import { expect, test } from 'vitest'
import { classifyResponse, controlAddress } from '#node/shop/mail/classify.ts'
import type { SmtpResponse } from '#node/shop/mail/port.ts'

/** Returns a refusal with the given reply, or an acceptance if the reply is null. */
function toResponse(text: string | null, failedAt: SmtpResponse['failedAt'] = 'recipient'): SmtpResponse {
  return text === null
    ? { failedAt: null, status: null, text: '' }
    : { failedAt, status: Number(text.slice(0, 3)), text }
}

test.each([
  ['recipient', '530 5.7.0 Authentication required', 'login'],
  ['login', '530 5.7.0 Must issue a STARTTLS command first', 'tls'],
  ['login', '538 5.7.11 Encryption required for requested authentication mechanism', 'tls'],
  ['recipient', '421 4.7.0 Too many connections', 'connection'],
  ['message', '554 Message rejected: Email address is not verified', 'policy'],
  ['message', '550 5.1.1 User unknown', 'policy'],
  ['message', '451 4.3.0 Try again later', 'deferred'],
  ['sender', '550 Sender address is not allowed', 'sender'],
  ['login', '535 5.7.8 Authentication failed', 'login'],
  ['login', '454 4.7.0 Temporary authentication failure', 'connection'],
] as const)(
  'a failure at the SMTP step %s with the reply “%s” is classified as the problem %s without a probe',
  async (failedAt, text, problem) => {
    const probe = () => Promise.reject(new Error('no probe is needed'))
    expect(await classifyResponse(toResponse(text, failedAt), 'a@b.test', probe)).toBe(problem)
  },
)

test.each([
  ['550 Invalid recipient: <a@b.test>', null, 'recipient'],
  ['554 5.7.1 <a@b.test>: blocked as a spam trap', null, 'recipient'],
  ['450 4.1.2 <a@b.test>: Domain not found', null, 'deferred'],
  ['550 Invalid recipient: <a@b.test>', `550 Invalid recipient: <${controlAddress}>`, 'sender'],
  ['550 5.1.1 User unknown', '550 5.1.1 User unknown', 'sender'],
  [
    '454 4.7.1 <a@b.test>: Relay access denied',
    `454 4.7.1 <${controlAddress}>: Relay access denied`,
    'sender',
  ],
  ['550 No relaying, session 17', '550 No relaying, session 18', 'policy'],
  ['550 5.1.1 User unknown', '421 Too many connections', 'policy'],
  ['452 4.2.2 The mailbox is full', '421 Too many connections', 'deferred'],
] as const)(
  'if a recipient is refused with “%s”, and the refusal of the control address is %j, the problem is %s',
  async (text, controlText, problem) => {
    const probe = async (to: string) => toResponse(to === controlAddress ? controlText : text)
    expect(await classifyResponse(toResponse(text), 'a@b.test', probe)).toBe(problem)
  },
)

test('a refused recipient is not given up if the server accepts it on a new connection', async () => {
  const refusal = toResponse('550 Too many messages in this session')
  expect(await classifyResponse(refusal, 'a@b.test', async () => toResponse(null))).toBe('deferred')
})
