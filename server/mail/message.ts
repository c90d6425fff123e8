/** Converts an e-mail to the form that nodemailer sends, and saves nodemailer the work that would repeat. */

import { Transform } from 'node:stream'
import type { SendMailOptions } from 'nodemailer'
import type { Attachment } from '#node/shop/mail/mail.ts'
import type { OutgoingMail } from '#node/shop/mail/port.ts'

/**
 * The MIME part of each inline image. The composer passes the same object for the logo, and for a product's
 * photo, in every e-mail. So each image is encoded once, and is forgotten together with that object.
 */
const imageParts = new WeakMap<Attachment, Promise<Buffer>>()

/** Returns the MIME part of an inline image: its headers, and its content in base64. */
async function encodeImage({ cid, filename, contentType, content }: Attachment): Promise<Buffer> {
  const { default: MimeNode } = await import('nodemailer/lib/mime-node')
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

/** Returns the argument of nodemailer's `sendMail` for an e-mail. */
export async function toMessage({
  from,
  senderName,
  to,
  replyTo,
  attachments,
  ...content
}: OutgoingMail): Promise<SendMailOptions> {
  return {
    ...content,
    // Pass the addresses as objects, so that nodemailer doesn't parse them as comma-separated lists.
    from: { name: senderName, address: from },
    to: { name: '', address: to },
    ...(replyTo === undefined ? {} : { replyTo: { name: '', address: replyTo } }),
    attachments: await Promise.all(attachments.map(toAttachment)),
    // Choose the encoding of the texts here, because nodemailer would count their letters twice for that.
    // Quoted-printable is shorter for the Latin alphabet, and base64 for scripts of several bytes per letter.
    encoding: Buffer.byteLength(content.text) < 1.5 * content.text.length ? 'quoted-printable' : 'base64',
    // Mark the e-mail as automatic, so that out-of-office assistants don't reply to it (RFC 3834).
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
