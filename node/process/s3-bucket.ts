import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { AwsV4Signer } from 'aws4fetch'
import { Parser } from 'htmlparser2'
import type { Bucket, ListedObject } from '../shop/backup/bucket/port.ts'
import { SoukError } from '../util/errors.ts'
import type { BucketAddress, S3Flags } from './backup-flags.ts'
import type { S3Credentials } from './s3-credentials.ts'

/** How long a server may stay silent. An upload also gets the time that it takes at `uploadBytesPerMsMin`. */
const defaultTimeoutMs = 20_000
const uploadBytesPerMsMin = 32
const requestMsMax = 10 * 60_000
const responseSizeBytesMax = 64 * 1024 * 1024
const listingPagesMax = 10_000
/** Only reads and deletions are retried here. An upload is retried by its caller, under a new key. */
const retryDelaysMs = [200, 1_000]

const remedies: { readonly [code: string]: string } = {
  NoSuchBucket: 'create the bucket first',
  InvalidAccessKeyId: 'check the credentials and --s3-endpoint',
  SignatureDoesNotMatch: 'check the credentials and --s3-region',
  AccessDenied: 'the key must be allowed to list, get, put and delete objects',
  RequestTimeTooSkewed: 'correct this host’s clock',
  AuthorizationHeaderMalformed: 'check --s3-region',
  PermanentRedirect: 'check --s3-region',
}

type Method = 'GET' | 'PUT' | 'DELETE'
type Reply = { readonly status: number; readonly headers: Headers; readonly body: Buffer }

/** Returns the texts of an XML document's elements, by name. */
function parseXml(body: Buffer): Map<string, string[]> {
  const elements = new Map<string, string[]>()
  let text = ''
  const handlers = {
    onopentagname: () => void (text = ''),
    ontext: (more: string) => void (text += more),
    onclosetag: (name: string) => void elements.getOrInsert(name, []).push(text),
  }
  new Parser(handlers, { xmlMode: true }).end(body.toString())
  return elements
}

function readErrorCode({ body }: Reply): string {
  return /<Code>([\w.]{1,60})<\/Code>/.exec(body.toString('utf8', 0, 4_096))?.[1] ?? ''
}

/** The status shows these errors, so they name neither the bucket nor the server's message, which may repeat the key's id. */
function failure(reason: string): SoukError {
  return new SoukError('storage-failed', `the bucket ${reason}`)
}

/** Returns the URL of a bucket, without a trailing slash. Amazon's certificates don't cover host names with more dots. */
export function locateBucket(name: string, endpoint: string | null, region: string): string {
  const amazon = `https://${/^[a-z0-9-]+$/.test(name) ? '{bucket}.' : ''}s3.${region}.amazonaws.com`
  const base = endpoint ?? amazon
  return base.includes('{bucket}') ? base.replace('{bucket}', name) : `${base}/${name}`
}

/** A bucket at any S3-compatible service. It uses only PutObject, GetObject, DeleteObject and ListObjectsV2. */
export class S3Bucket implements Bucket {
  readonly url: string
  readonly #base: string
  readonly #prefix: string
  /** If it is empty, the signer takes the region from a host name that it knows, or else us-east-1. */
  readonly #region: string
  readonly #timeoutMs: number
  #credentials: S3Credentials

  constructor(
    address: BucketAddress,
    flags: Omit<S3Flags, 's3CredentialsFile'>,
    credentials: S3Credentials,
    timeoutMs = defaultTimeoutMs,
  ) {
    this.url = address.url
    this.#prefix = address.prefix
    this.#region = flags.s3Region ?? (process.env['AWS_REGION'] || process.env['AWS_DEFAULT_REGION'] || '')
    this.#base = locateBucket(address.name, flags.s3Endpoint, this.#region || 'us-east-1')
    this.#credentials = credentials
    this.#timeoutMs = timeoutMs
  }

  replaceCredentials(credentials: S3Credentials): void {
    this.#credentials = credentials
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    this.#check('an upload', await this.#send('PUT', `/${this.#prefix}${key}`, bytes))
  }

  async get(key: string): Promise<Uint8Array | null> {
    const reply = await this.#sendWithRetries('GET', `/${this.#prefix}${key}`)
    return reply.status === 404 ? null : this.#check('a download', reply)
  }

  async delete(key: string): Promise<void> {
    const reply = await this.#sendWithRetries('DELETE', `/${this.#prefix}${key}`)
    if (reply.status !== 404) this.#check('a deletion', reply)
  }

  async *list(prefix: string): AsyncGenerator<ListedObject> {
    const query = `?list-type=2&prefix=${encodeURIComponent(this.#prefix + prefix)}`
    let continuation = ''
    for (let pages = 0; pages < listingPagesMax; pages += 1) {
      const body = this.#check('a listing', await this.#sendWithRetries('GET', query + continuation))
      const page = parseXml(body)
      const [keys = [], sizes = []] = [page.get('Key'), page.get('Size')]
      // Amazon documents that a 200 may have invalid XML, and the parser accepts a document that is cut short.
      if (!body.includes('</ListBucketResult>') || keys.length !== sizes.length)
        throw failure('sent no valid listing; check --s3-endpoint')
      for (const [position, key] of keys.entries())
        yield { key: key.slice(this.#prefix.length), sizeBytes: Number(sizes[position]) }
      if (page.get('IsTruncated')?.[0] !== 'true') return
      const token = page.get('NextContinuationToken')?.[0]
      if (!token) break
      continuation = `&continuation-token=${encodeURIComponent(token)}`
    }
    throw failure('sent a listing that does not end')
  }

  #check(what: string, reply: Reply): Buffer {
    if (reply.status < 300) return reply.body
    const code = readErrorCode(reply)
    const remedy = Object.hasOwn(remedies, code) ? `; ${remedies[code]}` : ''
    const region = reply.headers.get('x-amz-bucket-region') ?? ''
    const hint =
      remedy.endsWith('--s3-region') && /^[\w-]{1,64}$/.test(region) ? `: the bucket is in ${region}` : ''
    throw failure(`refused ${what} (${`${reply.status} ${code}`.trim()})${remedy}${hint}`)
  }

  async #sendWithRetries(method: Method, path: string): Promise<Reply> {
    for (const delayMs of retryDelaysMs) {
      const reply = await this.#send(method, path).catch(() => null)
      if (reply !== null && reply.status < 500 && reply.status !== 429) return reply
      await sleep(delayMs)
    }
    return await this.#send(method, path)
  }

  async #send(method: Method, path: string, body?: Uint8Array): Promise<Reply> {
    // Some servers store an object whose `x-amz-checksum-*` is wrong, but all verify `Content-MD5`.
    const own = body === undefined ? {} : { 'content-md5': hash('md5', body, 'base64') }
    const request = { method, url: this.#base + path, headers: own, service: 's3', region: this.#region }
    const { url, headers } = await new AwsV4Signer({ ...request, ...this.#credentials }).sign()
    const abort = new AbortController()
    using silence = setTimeout(
      () => abort.abort(),
      this.#timeoutMs + (body?.byteLength ?? 0) / uploadBytesPerMsMin,
    )
    using _deadline = setTimeout(() => abort.abort(), requestMsMax)
    try {
      const options = { method, headers, redirect: 'manual', signal: abort.signal } as const
      const response = await fetch(url, {
        ...options,
        body: (body ?? null) as Uint8Array<ArrayBuffer> | null,
      })
      const chunks: Uint8Array[] = []
      let sizeBytes = 0
      for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
        silence.refresh()
        chunks.push(chunk)
        sizeBytes += chunk.byteLength
        if (sizeBytes > responseSizeBytesMax) throw failure('sent a response that is too large')
      }
      return { status: response.status, headers: response.headers, body: Buffer.concat(chunks) }
    } catch (error) {
      if (error instanceof SoukError) throw error
      const { code = 'no connection' } = ((error as Error).cause ?? {}) as { code?: string }
      throw failure(abort.signal.aborted ? 'did not respond in time' : `can't be reached (${code})`)
    }
  }
}
