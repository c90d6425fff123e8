/** What a MIME parser finds in the emails that the SMTP client sends. */

import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import PostalMime from 'postal-mime'
import { expect, onTestFinished, test } from 'vitest'
import type { OutgoingMail } from '#node/shop/mail/port.ts'
import { joinChunks, toMessage } from '#server/mail/message.ts'
import { createSmtpClient } from '#server/mail/smtp-client.ts'
import { parseSmtpUrl } from '#server/mail/smtp-url.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'

const logo = { cid: 'logo@shop', filename: 'logo.png', contentType: 'image/png', content: randomBytes(5_000) }
const invoice = {
  filename: 'Rechnung für Ada.pdf',
  contentType: 'application/pdf',
  content: randomBytes(70_000),
}
const mail: OutgoingMail = {
  from: 'shop@example.org',
  senderName: 'Töpferei',
  to: 'ada@example.org',
  subject: 'Bestellung bestätigt',
  text: 'plain',
  html: '<img src="cid:logo@shop">',
  attachments: [logo, invoice],
  messageId: '<1@example.org>',
}

/** Sends an email to a real SMTP server, and parses what has arrived. */
async function sendAndParse(outgoing: OutgoingMail) {
  const server = await new TestSmtpServer().listen()
  onTestFinished(async () => {
    server.disconnect()
    await server.close()
  })
  await createSmtpClient(parseSmtpUrl(server.url, 'smtp-url')).send(outgoing)
  const { raw } = server.mails[0]!
  return { raw, ...(await PostalMime.parse(raw, { attachmentEncoding: 'base64' })) }
}

test.for([
  ['Latin', 'quoted-printable', `Grüße = a long line ${'and more '.repeat(200)}\n.\n.dot\nend`],
  ['Greek', 'base64', 'Ευχαριστούμε για την παραγγελία σας.\n'.repeat(50).trim()],
] as const)('a %s text arrives unchanged, in %s', async ([, encoding, text]) => {
  const html = `<p>${text}</p>`
  const parsed = await sendAndParse({ ...mail, text, html, attachments: [] })
  const toLines = (body = '') => body.trim().split(/\r?\n/)
  expect(toLines(parsed.text)).toEqual(toLines(text))
  expect(toLines(parsed.html)).toEqual(toLines(html))
  expect(parsed).toMatchObject({ subject: mail.subject, from: { name: mail.senderName } })
  expect(parsed.raw.match(/(?<=Content-Transfer-Encoding: )\S+/g)).toEqual([encoding, encoding])
})

test('an inline image and a document arrive unchanged in every email, also after the image was replaced', async () => {
  for (const image of [logo, logo, { ...logo, content: randomBytes(100) }]) {
    const { attachments, raw } = await sendAndParse({ ...mail, attachments: [image, invoice] })
    expect(attachments).toMatchObject([
      {
        contentId: '<logo@shop>',
        filename: 'logo.png',
        mimeType: 'image/png',
        disposition: 'inline',
        related: true,
        content: image.content.toBase64(),
      },
      { filename: invoice.filename, disposition: 'attachment', content: invoice.content.toBase64() },
    ])
    expect(raw.match(/^(Date|Message-ID|MIME-Version):/gm)).toHaveLength(3)
  }
})

test('an inline image is encoded once for all emails', async () => {
  const [one, other] = [await toMessage(mail), await toMessage({ ...mail, to: 'bo@example.org' })]
  expect(one.attachments?.[0]?.raw).toBeInstanceOf(Buffer)
  expect(other.attachments?.[0]?.raw).toBe(one.attachments?.[0]?.raw)
})

test('the chunks of a message are joined into one', async () => {
  const chunks: string[] = []
  const joined = Readable.from(['a', 'b', 'c']).pipe(joinChunks())
  await new Promise((resolve) => joined.on('data', (chunk) => chunks.push(String(chunk))).on('end', resolve))
  expect(chunks).toEqual(['abc'])
})
