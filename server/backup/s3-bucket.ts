import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { AwsV4Signer } from 'aws4fetch'
import { Parser } from 'htmlparser2'
import { isRefused, type Bucket, type ListedObject, type ListOptions } from '#node/ops/backup/bucket/port.ts'
import type { BucketAddress, S3Flags } from '#server/flags/backup-flags.ts'
import { SoukError } from '#util/errors.ts'
import type { S3Credentials } from './s3-credentials.ts'

/** How long a server may stay silent. An upload also gets the time that it takes at `uploadBytesPerMsMin`. */
const defaultTimeoutMs = 20_000
const uploadBytesPerMsMin = 32
const requestMsMax = 10 * 60_000
const responseSizeBytesMax = 64 * 1024 * 1024
const listingPagesMax = 10_000
/**
 * The size that is given to a delete marker. It is not a number, so it differs from the size of every
 * version.
 */
const markerSize = 'none'
/** Only reads and deletions are retried here. An upload is retried by its caller, under a new key. */
const retryDelaysMs = [200, 1_000]

const remedies: Readonly<Record<string, string>> = {
  NoSuchBucket: 'create the bucket first',
  InvalidAccessKeyId: 'check the credentials and --s3-endpoint',
  SignatureDoesNotMatch: 'check the credentials and --s3-region',
  AccessDenied: 'the key must be allowed to list, get and put objects',
  InvalidObjectState: 'the object is archived, so turn off the lifecycle rule that archives it',
  RequestTimeTooSkewed: 'correct this host’s clock',
  AuthorizationHeaderMalformed: 'check --s3-region',
  PermanentRedirect: 'check --s3-region',
}

type Method = 'GET' | 'PUT' | 'DELETE'
type Reply = { readonly status: number; readonly headers: Headers; readonly body: Buffer }

type Fields = { [name: string]: string | undefined }

/**
 * The two S3 operations that list a bucket. `markers` maps each query parameter that continues a listing to
 * the XML element that supplies its value.
 */
const listings = {
  objects: {
    query: 'list-type=2',
    root: 'ListBucketResult',
    start: 'start-after',
    markers: { 'continuation-token': 'NextContinuationToken' },
  },
  versions: {
    query: 'versions=',
    root: 'ListVersionsResult',
    start: 'key-marker',
    markers: { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' },
  },
}

/**
 * Parses one page of a listing. `page` has the top-level elements, and `items` has the fields of each object,
 * version, delete marker and folder.
 */
function parsePage(body: Buffer): { page: Fields; items: Fields[] } {
  const open: { readonly fields: Fields; text: string }[] = [{ fields: {}, text: '' }]
  const result = { page: {} as Fields, items: [] as Fields[] }
  const handlers = {
    onopentagname: () => void open.push({ fields: {}, text: '' }),
    ontext: (more: string) => void (open.at(-1)!.text += more),
    onclosetag(name: string) {
      const { fields, text } = open.pop()!
      if (open.length === 1) result.page = fields
      else if (name === 'Contents' || name === 'Version') result.items.push(fields)
      else if (name === 'DeleteMarker') result.items.push({ ...fields, Size: markerSize })
      else if (name === 'CommonPrefixes') result.items.push({ Key: fields['Prefix'], Size: '0' })
      else open.at(-1)!.fields[name] = text
    },
  }
  new Parser(handlers, { xmlMode: true }).end(body.toString())
  return result
}

/**
 * Describes the oldest version of a key. `items` has the key's versions, newest first, and its delete
 * markers. Returns null if only markers are left.
 */
function describeOriginal(key: string, items: readonly Fields[]): ListedObject | null {
  const original = items.findLast(({ Size }) => Size !== markerSize)
  if (original === undefined) return null
  const object = { key, sizeBytes: Number(original['Size']) }
  if (items.length === 1) return object
  // The object counts as deleted if any entry marked as latest is a delete marker or has another size. Check
  // all entries, because SeaweedFS 4.18 also marks an object from before versioning as latest, even after its
  // deletion.
  const isDeleted = items.some(({ IsLatest, Size }) => IsLatest === 'true' && Size !== original['Size'])
  return { ...object, isDeleted, versionId: original['VersionId'] }
}

function readErrorCode({ body }: Reply): string {
  return /<Code>([\w.]{1,60})<\/Code>/.exec(body.toString('utf8', 0, 4_096))?.[1] ?? ''
}

/**
 * Returns whether an error response refuses a request for good. Cloudflare R2 responds with 409 if a bucket
 * lock protects the object. Amazon responds with 409 only while another request changes the same object.
 */
function isPermanent(status: number, code: string): boolean {
  if (status === 409) return !['OperationAborted', 'ConditionalRequestConflict'].includes(code)
  return [400, 403, 405, 501].includes(status)
}

/**
 * Creates a `storage-failed` error. The status shows these errors, so `reason` must contain neither the
 * bucket's name nor the server's message, which may repeat the access key's id.
 */
function failure(reason: string, data = {}): SoukError {
  return new SoukError('storage-failed', `the bucket ${reason}`, data)
}

/**
 * Returns the URL of a bucket, without a trailing slash. At Amazon, a bucket name with dots goes into the
 * path, because Amazon's certificates don't cover host names with extra dots.
 */
export function locateBucket(name: string, endpoint: string | null, region: string): string {
  const amazon = `https://${/^[a-z0-9-]+$/.test(name) ? '{bucket}.' : ''}s3.${region}.amazonaws.com`
  const base = endpoint ?? amazon
  return base.includes('{bucket}') ? base.replace('{bucket}', name) : `${base}/${name}`
}

/**
 * A bucket at any S3-compatible service. A node uses only PutObject, GetObject, DeleteObject,
 * ListObjectsV2 and, if it may, ListObjectVersions.
 */
export class S3Bucket implements Bucket {
  readonly url: string
  readonly #base: string
  readonly #prefix: string
  /**
   * The bucket's region. If it is empty, the signer derives it from a known host name, or else uses
   * us-east-1.
   */
  readonly #region: string
  readonly #timeoutMs: number
  #credentials: S3Credentials
  /** Whether the server lists object versions for this access key, or null until a listing has shown that. */
  listsVersions: boolean | null = null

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
    this.listsVersions = null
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

  async *list(prefix: string, options: ListOptions = {}): AsyncGenerator<ListedObject> {
    let isVersionsRefused = false
    if (!options.skipsDeleted && this.listsVersions !== false)
      try {
        for await (const object of this.#listPages(prefix, options, listings.versions)) {
          this.listsVersions = true
          yield object
        }
        // Finish here only if a listing of versions has returned an object, now or earlier. Some servers
        // return an empty list of versions for a bucket without versioning, so otherwise fall back to the
        // plain listing.
        if (this.listsVersions) return
      } catch (error) {
        if (!isRefused(error)) throw error
        isVersionsRefused = true
      }
    yield* this.#listPages(prefix, options, listings.objects)
    // If the server refused to list versions but allowed the plain listing, don't ask for versions again. The
    // refusal alone would prove nothing, because a wrong access key or clock makes both kinds of listing
    // fail.
    if (isVersionsRefused) this.listsVersions ??= false
  }

  async *#listPages(
    prefix: string,
    { after, isShallow }: ListOptions,
    { query, root, start, markers }: (typeof listings)[keyof typeof listings],
  ): AsyncGenerator<ListedObject> {
    const delimiter = isShallow ? '&delimiter=%2F' : ''
    const path = `?${query}&prefix=${encodeURIComponent(this.#prefix + prefix)}${delimiter}`
    let position = after === undefined ? '' : `&${start}=${encodeURIComponent(this.#prefix + after)}`
    const itemsByKey = new Map<string, Fields[]>()
    for (let pages = 0; pages < listingPagesMax; pages += 1) {
      const body = this.#check('a listing', await this.#sendWithRetries('GET', path + position))
      const { page, items } = parsePage(body)
      // Check that the XML is complete. Amazon documents that a 200 response may have invalid XML, and the
      // parser accepts a truncated document.
      if (
        !body.includes(`</${root}>`) ||
        items.some(({ Key, Size }) => Key === undefined || Size === undefined)
      )
        throw failure('sent no valid listing; check --s3-endpoint', { isRefused: true })
      const isLast = page['IsTruncated'] !== 'true'
      for (const item of items) itemsByKey.getOrInsert(item['Key']!, []).push(item)
      for (const [key, versions] of itemsByKey) {
        // Hold back the page's last key, because its versions may continue on the next page.
        if (!isLast && page['NextKeyMarker']?.startsWith(key)) continue
        itemsByKey.delete(key)
        const object = describeOriginal(key.slice(this.#prefix.length), versions)
        if (object !== null) yield object
      }
      if (isLast) return
      position = Object.entries(markers)
        .map(([parameter, name]) => (page[name] ? `&${parameter}=${encodeURIComponent(page[name])}` : ''))
        .join('')
      if (position === '') break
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
    const data = { isRefused: isPermanent(reply.status, code) }
    throw failure(`refused ${what} (${`${reply.status} ${code}`.trim()})${remedy}${hint}`, data)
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
    // Send `Content-MD5`, which all servers verify. Some store an object even if its `x-amz-checksum-*`
    // header is wrong.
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
