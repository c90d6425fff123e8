/**
 * Anti-entropy for images. Every member fetches each image that another member lists or that the shop refers to, and reports what it
 * still lacks.
 */
import type { Backlog } from '../cluster/backlog.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { CatalogVersion, MemberId } from '../kit/ids.ts'
import { Turns, Watermark, every, everyTurn, nextTurn } from '../kit/waits.ts'
import type { PictureContext } from './context.ts'
import type { KeptPicture } from './disk.ts'
import { nextWindow } from './fetch-window.ts'
import type { Transfer } from './fetch-window.ts'
import type { ImageInventory } from './inventory.ts'
import { keptForMs } from './keeping.ts'
import { picturesIn } from './picture.ts'
import type { PictureName } from './picture.ts'
import type { Pictures } from './pictures.ts'
import { findReferences } from './references.ts'

/** Failed requests and writes are retried at this interval. Everything else starts at once. */
const retryIntervalMs = 2_000
/** An operator may have copied a lost file back, or a member of an earlier release may have got it. */
const retryAbsentIntervalMs = 600_000
const listTimeoutMs = 2_000
/** How long a comparison waits for the images that it found. Shorter than the timeout of the removal that asks for it. */
const catchUpTimeoutMs = 1_000
const checkFilesIntervalMs = 30_000
/** A review reads the whole catalog, so a stream of changes causes at most one in this time. */
const reviewIntervalMs = 5_000
const productsLoggedMax = 20

/** How far a peer's images were listed, and which cursor its heartbeat named before that. */
type Listing = { readonly cursor: string | null; readonly announced: string | undefined }

/** Fetches the images that this node lacks, in rounds of concurrent requests. */
export class ImageSync {
  readonly #context: PictureContext
  readonly #inventory: ImageInventory
  readonly #pictures: Pick<Pictures, 'fetch' | 'readOwn'>
  readonly #rounds: Turns
  readonly #listings = new Map<MemberId, Listing>()
  /** Images to fetch, in order. An entry is replaced when there is a new reason to fetch its image. */
  readonly #wanted = new Map<PictureName, KeptPicture>()
  /** Images that every live member has denied having. */
  readonly #absent = new Map<PictureName, KeptPicture>()
  /** The catalog version through which references were collected; null before the first full scan. */
  #scanned: CatalogVersion | null = null
  /** Counts the snapshots that replaced the catalog. One that comes during a scan invalidates it. */
  #replacements = 0
  /** The catalog version of the last review of `#absent`; null if `#absent` has grown since. */
  #reviewed: CatalogVersion | null = null
  #reviewedAtMs = Number.NEGATIVE_INFINITY
  /** Counts the rounds that ended with nothing left to fetch. */
  #completeRounds = 0
  readonly #caughtUp: Watermark
  #loggedCount = 0
  #window = 1
  #isReportedBehind = false

  constructor(
    context: PictureContext,
    inventory: ImageInventory,
    pictures: Pick<Pictures, 'fetch' | 'readOwn'>,
  ) {
    this.#context = context
    this.#inventory = inventory
    this.#pictures = pictures
    this.#rounds = new Turns(context.clock, () => this.#runRound())
    this.#caughtUp = new Watermark(context.clock, () => this.#completeRounds)
    context.presence.says(() => {
      this.#isReportedBehind = this.#isBehind()
      const imageCursor = inventory.cursor()
      return imageCursor === null ? {} : { imageCursor }
    })
    context.replication.register('images', {
      backlog: () => this.#backlog(),
      compareWith: (member) => this.#compareWith(member),
    })
    context.peers.answer({
      'image-list': async (_from, { after }) => {
        await inventory.load()
        return inventory.page(after)
      },
    })
  }

  start(): void {
    const { catalogFeed, clock, members, presence, stores } = this.#context
    const wake = (): void => {
      if (this.#isBehind() || this.#isReviewDue()) this.#rounds.soon()
    }
    stores.shop.replaced.on(() => {
      this.#scanned = null
      this.#replacements += 1
      wake()
    })
    this.#inventory.lost.on((image) => {
      this.#want(image)
      wake()
    })
    this.#inventory.added.on((name) => this.#absent.delete(name))
    presence.changed.on((_member, isAlive) => {
      if (isAlive) this.#retryAbsent()
      wake()
    })
    members.changed.on(() => {
      for (const id of this.#listings.keys()) if (members.get(id) === null) this.#listings.delete(id)
      this.#retryAbsent()
      wake()
    })
    catalogFeed.changed.on(() => {
      // At once, so that an ordinary change does not make this node count as behind.
      if (this.#scanned === catalogFeed.state().version - 1) this.#scanVersion(this.#scanned + 1)
      wake()
    })
    presence.heard.on((_message, from) => {
      if (this.#hasNews(from) || (this.#isReportedBehind && !this.#isBehind())) this.#rounds.soon()
    })
    every(clock, retryIntervalMs, wake)
    every(clock, retryAbsentIntervalMs, () => this.#retryAbsent())
    const checkFiles = (): Promise<void> => this.#inventory.checkFiles()
    everyTurn(this.#context, checkFilesIntervalMs, checkFiles, 'the image directory could not be read')
    wake()
  }

  /** Returns all images that this node or a live member has, referenced or not. For backups. */
  async listAll(): Promise<Set<PictureName>> {
    await this.#inventory.load()
    await this.#listPeers(this.#livePeers())
    const names = new Set(this.#wanted.keys())
    for (const { name } of this.#inventory.all()) names.add(name)
    return names
  }

  #backlog(): Omit<Backlog, 'kind'> {
    const isReviewed = this.#reviewed !== null
    const pending = this.#wanted.size + (isReviewed ? 0 : this.#absent.size)
    const total = this.#inventory.count + this.#wanted.size + this.#absent.size
    return { pending, total, unavailable: isReviewed ? this.#absent.size : 0, isBehind: this.#isBehind() }
  }

  #isBehind(): boolean {
    return (
      this.#scanned !== this.#context.catalogFeed.state().version ||
      this.#wanted.size > 0 ||
      (this.#absent.size > 0 && this.#reviewed === null) ||
      this.#livePeers().some((id) => this.#context.presence.get(id) === null || this.#hasNews(id))
    )
  }

  #livePeers(): MemberId[] {
    const { members, presence, selfId } = this.#context
    return members.list().flatMap(({ id }) => (id !== selfId && presence.alive(id) ? [id] : []))
  }

  #hasNews(member: MemberId): boolean {
    const announced = this.#context.presence.get(member)?.imageCursor
    const listing = this.#listings.get(member)
    return announced !== undefined && announced !== listing?.announced && announced !== listing?.cursor
  }

  #want(image: KeptPicture): void {
    this.#absent.delete(image.name)
    if (!this.#inventory.has(image.name)) this.#wanted.set(image.name, { ...image })
  }

  #retryAbsent(): void {
    for (const image of this.#absent.values()) this.#want(image)
  }

  async #compareWith(member: MemberId): Promise<void> {
    if (!this.#context.presence.alive(member)) throw new Fault('conflict', 'the member is out of reach')
    await this.#inventory.checkFiles()
    try {
      await this.#list(member)
    } catch (error) {
      // An earlier release lists nothing. The catalog names those of its images that are in use.
      if (!isFault(error) || error.code !== 'invalid-request') throw error
    }
    // Under steady uploads every listing finds something new, so a report made right after it would always be behind.
    this.#rounds.soon()
    await this.#caughtUp.reached(this.#completeRounds + 1, catchUpTimeoutMs)
  }

  async #runRound(): Promise<void> {
    const { clock, logger, presence } = this.#context
    try {
      await this.#inventory.load()
      await this.#listPeers(this.#livePeers().filter((id) => this.#hasNews(id)))
      await this.#scanCatalog()
      if (await this.#fetchWindow()) return this.#rounds.soon()
      if (this.#isReviewDue()) await this.#review()
      if (clock.isStopped || this.#isBehind()) return
      this.#completeRounds += 1
      this.#caughtUp.moved()
      if (this.#isReportedBehind) presence.announce()
    } catch (error) {
      if (!clock.isStopped) logger.error({ error: String(error) }, 'images could not be synchronized')
    }
  }

  async #listPeers(peers: readonly MemberId[]): Promise<void> {
    const lists = peers.map((member) =>
      this.#list(member).catch((error: unknown) => {
        if (!isFault(error)) throw error
        this.#context.logger.debug({ member, reason: error.message }, 'a member did not list its images')
      }),
    )
    await Promise.all(lists)
  }

  async #list(member: MemberId): Promise<void> {
    const { logTime, peers, presence } = this.#context
    const announced = presence.get(member)?.imageCursor
    for (let isLast = false; !isLast;) {
      const before = this.#listings.get(member)
      const request = { kind: 'image-list', after: before?.cursor ?? null } as const
      const page = await peers.ask(member, request, { timeoutMs: listTimeoutMs, lane: 'bulk' })
      // Members collect garbage at different times, and must not bring it back to each other.
      const expiredBeforeMs = logTime.keptMs() - keptForMs
      for (const image of page.images)
        if (image.neededAtMs >= expiredBeforeMs || this.#absent.has(image.name)) this.#want(image)
      isLast = page.isLast
      this.#listings.set(member, { cursor: page.cursor, announced: isLast ? announced : before?.announced })
    }
  }

  /** Wants the images that one catalog version names. If the version is no longer stored, the whole catalog is due. */
  #scanVersion(version: CatalogVersion): void {
    const { logTime, stores } = this.#context
    const text = stores.shop.versions.text(version)
    for (const name of picturesIn(text ?? '')) this.#want({ name, neededAtMs: logTime.nowMs() })
    this.#scanned = text === null ? null : version
  }

  async #scanCatalog(): Promise<void> {
    const { catalogFeed, clock, logTime } = this.#context
    while (this.#scanned !== null && this.#scanned < catalogFeed.state().version) {
      this.#scanVersion(this.#scanned + 1)
      await nextTurn(clock)
    }
    const { version } = catalogFeed.state()
    if (this.#scanned === version) return
    const replacements = this.#replacements
    for await (const { name } of findReferences(this.#context))
      this.#want({ name, neededAtMs: logTime.nowMs() })
    if (replacements === this.#replacements) this.#scanned = version
  }

  /** Fetches the next images concurrently. Returns true if that settled at least one. */
  async #fetchWindow(): Promise<boolean> {
    const { clock } = this.#context
    const images = [...this.#wanted.values().take(this.#window)]
    if (images.length === 0) return false
    const startedAtMs = clock.monotonicMs()
    const attempts = images.map(async (image): Promise<Transfer[]> => {
      const sizeBytes = await this.#fetch(image)
      return sizeBytes === null ? [] : [{ sizeBytes, durationMs: clock.monotonicMs() - startedAtMs }]
    })
    const transfers = (await Promise.all(attempts)).flat()
    this.#window = nextWindow(transfers)
    return transfers.length > 0
  }

  /** Returns the bytes transferred; null if the attempt failed, in which case the image goes to the end of the queue. */
  async #fetch(image: KeptPicture): Promise<number | null> {
    const { name, neededAtMs } = image
    if (!this.#inventory.has(name) && (await this.#pictures.readOwn(name)) !== null)
      this.#inventory.adopt(name)
    const result = this.#inventory.has(name) ? null : await this.#pictures.fetch(name, neededAtMs)
    const latest = this.#wanted.get(name) ?? image
    this.#wanted.delete(name)
    if (this.#inventory.has(name)) return result?.file?.byteLength ?? 0
    if (result?.isAbsent === true && latest === image) {
      this.#absent.set(name, image)
      this.#reviewed = null
      return 0
    }
    this.#wanted.set(name, latest)
    return result?.isAbsent === true ? 0 : null
  }

  #isReviewDue(): boolean {
    const { catalogFeed, clock } = this.#context
    if (this.#absent.size === 0) return false
    if (this.#reviewed === null) return true
    const hasChanged = this.#reviewed !== catalogFeed.state().version
    return hasChanged && clock.monotonicMs() - this.#reviewedAtMs >= reviewIntervalMs
  }

  /** Forgets the absent images that nothing refers to, unless a member that is down may have them. Logs the others. */
  async #review(): Promise<void> {
    const { catalogFeed, clock, logger, members } = this.#context
    const { version } = catalogFeed.state()
    const referenced = new Set<PictureName>()
    const products = new Set<string>()
    for await (const { name, readOwner } of findReferences(this.#context)) {
      if (!this.#absent.has(name)) continue
      referenced.add(name)
      if (products.size < productsLoggedMax) products.add(readOwner())
    }
    const areAllAlive = this.#livePeers().length >= members.list().length - 1
    for (const name of this.#absent.keys())
      if (areAllAlive && !referenced.has(name)) this.#absent.delete(name)
    this.#reviewed = version
    this.#reviewedAtMs = clock.monotonicMs()
    if (areAllAlive && referenced.size > 0 && referenced.size !== this.#loggedCount)
      logger.warn(
        { images: referenced.size, products: [...products] },
        'no member has some images that are in use',
      )
    if (areAllAlive) this.#loggedCount = referenced.size
  }
}
