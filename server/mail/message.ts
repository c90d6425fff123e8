/**
 * Converts an email to the form that nodemailer sends, with its texts and inline images already encoded.
 * That takes less processor time than letting nodemailer encode them for each email.
 */

import { Transform } from 'node:stream'
import type { SendMailOptions } from 'nodemailer'
import type { Attachment } from '#node/shop/mail/mail.ts'
import type { OutgoingMail } from '#node/shop/mail/port.ts'

/**
 * The MIME part of each inline image. The composer passes the same object for the logo, and for a product's
 * photo, in every email. So each image is encoded once, and is forgotten together with that object.
 */
const imageParts = new WeakMap<Attachment, Promise<Buffer>>()

/** Imports nodemailer's parts on first use, so that a node without an SMTP server never loads them. */
async function importMime() {
  return {
    MimeNode: (await import('nodemailer/lib/mime-node')).default,
    encoders: {
      'quoted-printable': await import('nodemailer/lib/qp'),
      base64: await import('nodemailer/lib/base64'),
    },
  }
}
let mime: ReturnType<typeof importMime> | undefined

/** Returns the MIME part of an inline image: its headers, and its content in base64. */
async function encodeImage({ cid, filename, contentType, content }: Attachment): Promise<Buffer> {
  const { MimeNode } = await (mime ??= importMime())
  // Build the part as a child, because a root node would get the headers of a whole message, such as `Date`.
  return await new MimeNode()
    .createChild(contentType, { filename })
    .setHeader({ 'Content-ID': `<${cid}>`, 'Content-Disposition': 'inline' })
    .setContent(Buffer.from(content))
    .build()
}

async function toAttachment(attachment: Attachment) {
  const { content, ...names } = attachment
  return names.cid === undefined
    ? { ...names, content: Buffer.from(content) }
    : { ...names, raw: await imageParts.getOrInsertComputed(attachment, encodeImage) }
}

/** The headers of the MIME part of a text, by its type and encoding. There are four combinations. */
const textHeaders = new Map<string, string>()

/**
 * Returns the MIME part of a text. It calls nodemailer's encoders directly, because nodemailer would set up
 * a pipeline of streams and build the same headers for each text.
 */
async function encodeText(type: string, text: string, encoding: 'quoted-printable' | 'base64') {
  const { MimeNode, encoders } = await (mime ??= importMime())
  const headers = textHeaders.getOrInsertComputed(`${type} ${encoding}`, () =>
    new MimeNode()
      .createChild(`${type}; charset=utf-8`)
      .setHeader('Content-Transfer-Encoding', encoding)
      .buildHeaders(),
  )
  const { encode, wrap } = encoders[encoding]
  return { raw: `${headers}\r\n\r\n${wrap(encode(text.replaceAll(/\r?\n/g, '\r\n')))}` }
}

/** Returns the argument of nodemailer's `sendMail` for an email. */
export async function toMessage({
  from,
  senderName,
  to,
  replyTo,
  text,
  html,
  attachments,
  ...content
}: OutgoingMail): Promise<SendMailOptions> {
  // Quoted-printable is shorter for the Latin alphabet, and base64 for scripts of several bytes per letter.
  const encoding = Buffer.byteLength(text) < 1.5 * text.length ? 'quoted-printable' : 'base64'
  return {
    ...content,
    text: await encodeText('text/plain', text, encoding),
    html: await encodeText('text/html', html, encoding),
    // Pass the addresses as objects, so that nodemailer doesn't parse them as comma-separated lists.
    from: { name: senderName, address: from },
    to: { name: '', address: to },
    ...(replyTo !== undefined && { replyTo: { name: '', address: replyTo } }),
    attachments: await Promise.all(attachments.map(toAttachment)),
    // Mark the email as automatic, so that out-of-office assistants don't reply to it (RFC 3834).
    headers: { 'Auto-Submitted': 'auto-generated' },
  }
}

/**
 * Returns a stream that passes its whole input on as one chunk. nodemailer emits every header block, boundary
 * and body separately, and each chunk would cost a TLS record and a system call.
 */
export function joinChunks(): Transform {
  const chunks: Buffer[] = []
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      chunks.push(chunk)
      done()
    },
    flush: (done) => done(null, Buffer.concat(chunks)),
  })
}
