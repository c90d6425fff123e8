import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { AwsV4Signer } from 'aws4fetch'
import { Parser } from 'htmlparser2'
import type { Bucket, ListedObject } from '../../ops/backup/bucket/port.ts'
import { SoukError } from '../../util/errors.ts'
import type { BucketAddress, S3Flags } from '../flags/backup-flags.ts'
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
  AccessDenied: 'the key must be allowed to list, get and put objects',
  RequestTimeTooSkewed: 'correct this host’s clock',
  AuthorizationHeaderMalformed: 'check --s3-region',
  PermanentRedirect: 'check --s3-region',
}

type Method = 'GET' | 'PUT' | 'DELETE'
type Reply = { readonly status: number; readonly headers: Headers; readonly body: Buffer }

/** One version of an object in a bucket with versioning. */
export type ObjectVersion = ListedObject & { readonly versionId: string; readonly isLatest: boolean }

type Fields = { [name: string]: string | undefined }

/** Returns the texts of a listing's own elements, and those of each element named `item`. */
function parseListing(body: Buffer, item: string): { page: Fields; items: Fields[] } {
  const open: { readonly fields: Fields; text: string }[] = [{ fields: {}, text: '' }]
  const result = { page: {} as Fields, items: [] as Fields[] }
  const handlers = {
    onopentagname: () => void open.push({ fields: {}, text: '' }),
    ontext: (more: string) => void (open.at(-1)!.text += more),
    onclosetag(name: string) {
      const { fields, text } = open.pop()!
      if (open.length === 1) result.page = fields
      else if (name === item) result.items.push(fields)
      else open.at(-1)!.fields[name] = text
    },
  }
  new Parser(handlers, { xmlMode: true }).end(body.toString())
  return result
}

function readErrorCode({ body }: Reply): string {
  return /<Code>([\w.]{1,60})<\/Code>/.exec(body.toString('utf8', 0, 4_096))?.[1] ?? ''
}

/**
 * The status shows these errors, so they name neither the bucket nor the server's message, which may repeat
 * the key's id.
 */
function failure(reason: string, data = {}): SoukError {
  return new SoukError('storage-failed', `the bucket ${reason}`, data)
}

/**
 * Returns the URL of a bucket, without a trailing slash. Amazon's certificates don't cover host names with
 * more dots.
 */
export function locateBucket(name: string, endpoint: string | null, region: string): string {
  const amazon = `https://${/^[a-z0-9-]+$/.test(name) ? '{bucket}.' : ''}s3.${region}.amazonaws.com`
  const base = endpoint ?? amazon
  return base.includes('{bucket}') ? base.replace('{bucket}', name) : `${base}/${name}`
}

/**
 * A bucket at any S3-compatible service. A node uses only PutObject, GetObject, DeleteObject and
 * ListObjectsV2.
 */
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
    flags: Pick<S3Flags, 's3Endpoint' | 's3Region'>,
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

  async get(key: string, versionId?: string): Promise<Uint8Array | null> {
    const query = versionId === undefined ? '' : `?versionId=${encodeURIComponent(versionId)}`
    const reply = await this.#sendWithRetries('GET', `/${this.#prefix}${key}${query}`)
    return reply.status === 404 ? null : this.#check('a download', reply)
  }

  async delete(key: string): Promise<void> {
    const reply = await this.#sendWithRetries('DELETE', `/${this.#prefix}${key}`)
    if (reply.status !== 404) this.#check('a deletion', reply)
  }

  async *list(prefix: string): AsyncGenerator<ListedObject> {
    const listing = { query: 'list-type=2', root: 'ListBucketResult', item: 'Contents' }
    const markers = { 'continuation-token': 'NextContinuationToken' }
    for await (const { key, sizeBytes } of this.#listPages(prefix, listing, markers)) yield { key, sizeBytes }
  }

  /**
   * Yields the versions of the objects below `prefix`, those of one key newest first, without delete markers.
   */
  async *listVersions(prefix: string): AsyncGenerator<ObjectVersion> {
    const listing = { query: 'versions=', root: 'ListVersionsResult', item: 'Version' }
    const markers = { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' }
    for await (const { key, sizeBytes, fields } of this.#listPages(prefix, listing, markers))
      yield { key, sizeBytes, versionId: fields['VersionId'] ?? '', isLatest: fields['IsLatest'] === 'true' }
  }

  /** `markers` maps each parameter that continues a listing to the element that has its value. */
  async *#listPages(
    prefix: string,
    { query, root, item }: { readonly query: string; readonly root: string; readonly item: string },
    markers: { readonly [parameter: string]: string },
  ) {
    const start = `?${query}&prefix=${encodeURIComponent(this.#prefix + prefix)}`
    let continuation = ''
    for (let pages = 0; pages < listingPagesMax; pages += 1) {
      const body = this.#check('a listing', await this.#sendWithRetries('GET', start + continuation))
      const { page, items } = parseListing(body, item)
      // Amazon documents that a 200 may have invalid XML, and the parser accepts a document that is cut
      // short.
      if (
        !body.includes(`</${root}>`) ||
        items.some(({ Key, Size }) => Key === undefined || Size === undefined)
      )
        throw failure('sent no valid listing; check --s3-endpoint', { isRefused: true })
      for (const fields of items)
        yield { key: fields['Key']!.slice(this.#prefix.length), sizeBytes: Number(fields['Size']), fields }
      if (page['IsTruncated'] !== 'true') return
      continuation = Object.entries(markers)
        .map(([parameter, name]) => (page[name] ? `&${parameter}=${encodeURIComponent(page[name])}` : ''))
        .join('')
      if (continuation === '') break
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
    const isRefused = [400, 403, 405, 501].includes(reply.status)
    throw failure(`refused ${what} (${`${reply.status} ${code}`.trim()})${remedy}${hint}`, { isRefused })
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
