import { expect, test } from 'vitest'
import { classifyResponse } from '#node/shop/mail/classify.ts'

test.each([
  ['recipient', '550 5.1.1 <author@a.test>: Recipient address rejected: User unknown', 'recipient'],
  ['recipient', '550 5.1.1 <a@b.test>: User unknown in relay recipient table', 'recipient'],
  ['recipient', '550 No such user here', 'recipient'],
  ['recipient', '501 5.1.3 Bad recipient address syntax', 'recipient'],
  ['recipient', '552-5.2.2 The mailbox is full', 'recipient'],
  ['recipient', '450 4.1.2 <a@b.test>: Recipient address rejected: Domain not found', 'deferred'],
  ['recipient', '554 5.7.1 <a@b.test>: Relay access denied', 'policy'],
  ['recipient', '550 relay not permitted', 'policy'],
  ['recipient', '550 5.1.0 <shop@b.test>: Sender address rejected: User unknown', 'policy'],
  ['recipient', '550 5.1.8 Access denied', 'policy'],
  ['recipient', '530 5.7.0 Authentication required', 'login'],
  ['login', '530 5.7.0 Must issue a STARTTLS command first', 'tls'],
  ['login', '538 5.7.11 Encryption required for requested authentication mechanism', 'tls'],
  ['recipient', '421 4.7.0 Too many connections', 'connection'],
  ['message', '554 Message rejected: Email address is not verified', 'policy'],
  ['message', '550 5.4.5 Daily user sending limit exceeded', 'policy'],
  ['sender', '550 Sender address is not allowed', 'sender'],
  ['login', '535 5.7.8 Authentication failed', 'login'],
  ['login', '454 4.7.0 Temporary authentication failure', 'connection'],
] as const)(
  'a failure at the SMTP step %s with the reply “%s” is classified as the problem %s',
  (failedAt, text, problem) => {
    expect(classifyResponse({ failedAt, status: Number(text.slice(0, 3)), text })).toBe(problem)
  },
)
