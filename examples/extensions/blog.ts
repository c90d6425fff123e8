/**
 * A blog: posts that staff write in the admin, their pages in the shop's theme, an Atom feed, and links on
 * the pages of the products that a post names. Load it with `--extension blog.ts`. The guide is
 * docs/extending/extensions.md.
 */

import type { Extension, Fields, Records, Shop, Souk, Summary, Text } from 'souk/extension'

const postsPerPage = 12
const postsPerFeed = 20

const texts = {
  blog: { en: 'Blog', de: 'Blog' },
  empty: { en: 'There are no posts yet.', de: 'Es gibt noch keine Beiträge.' },
  older: { en: 'Older posts', de: 'Ältere Beiträge' },
  newer: { en: 'Newer posts', de: 'Neuere Beiträge' },
  feed: { en: 'Subscribe to the feed', de: 'Feed abonnieren' },
  products: { en: 'In this post', de: 'In diesem Beitrag' },
  mentions: {
    en: '{count, plural, one {A post} other {Posts}} about this product',
    de: '{count, plural, one {Ein Beitrag} other {Beiträge}} zu diesem Produkt',
  },
} satisfies Record<string, Text>

const postFields = {
  title: { type: 'text', label: { en: 'Title', de: 'Titel' } },
  handle: {
    type: 'handle',
    label: { en: 'URL handle', de: 'URL-Handle' },
    hint: { en: 'The post’s address is /blog/HANDLE.', de: 'Die Adresse des Beitrags ist /blog/HANDLE.' },
  },
  day: {
    type: 'day',
    isOptional: true,
    label: { en: 'Publication date', de: 'Veröffentlichung' },
    hint: { en: 'A post without a date is a draft.', de: 'Ein Beitrag ohne Datum ist ein Entwurf.' },
  },
  teaser: { type: 'text', lengthMax: 300, isMultiline: true, label: { en: 'Teaser', de: 'Anreißer' } },
  cover: { type: 'image', isOptional: true, label: { en: 'Cover', de: 'Titelbild' } },
  body: { type: 'richText', label: 'Text' },
  products: { type: 'products', label: { en: 'Products', de: 'Produkte' } },
} as const satisfies Fields

type Posts = Records<typeof postFields>
type Post = Summary<typeof postFields>

const styles = `
  .blog-list { display: grid; gap: 2rem; grid-template-columns: repeat(auto-fill, minmax(16rem, 1fr)); }
  .blog-list { margin-block: 2rem; }
  .blog-list h2 { font-size: 1.25rem; margin: 0.5rem 0 0.25rem; }
  .blog-list img { aspect-ratio: 3 / 2; height: auto; object-fit: cover; width: 100%; }
  .blog-post { margin-inline: auto; max-width: 44rem; }
  .blog-post > img { height: auto; margin-bottom: 1.5rem; width: 100%; }
  .blog-links { display: flex; gap: 1.5rem; }
`

const toPath = ({ handle }: Post): string => `/blog/${handle}`

/**
 * Returns whether the post's publication date has come. Reading `shop.today` makes the cached page expire at
 * midnight, so a scheduled post appears automatically.
 */
const isPublished = (shop: Shop, { day }: Post): boolean => day !== null && day <= shop.today

function selectPublished(shop: Shop, posts: readonly Post[]): Post[] {
  const published = posts.filter((post) => isPublished(shop, post))
  return published.reverse().sort((one, other) => Date.parse(other.day!) - Date.parse(one.day!))
}

function addPages(souk: Souk, posts: Posts): void {
  const { html } = souk
  const dateHtml = (shop: Shop, { day }: Post) => {
    const text = new Date(day!).toLocaleDateString(shop.locale, { dateStyle: 'long', timeZone: 'UTC' })
    return html`<p class="muted"><time datetime="${day}">${text}</time></p>`
  }

  souk.page('/blog', (shop, { query }) => {
    const page = Number(query['page'] ?? 1)
    const all = selectPublished(shop, shop.list(posts))
    const pageCount = Math.max(1, Math.ceil(all.length / postsPerPage))
    if (!Number.isInteger(page) || page < 1 || page > pageCount) return null
    const cards = all.slice((page - 1) * postsPerPage, page * postsPerPage).map(
      (post) =>
        html`<section>
          ${post.cover && shop.image(post.cover, '')}
          <h2><a href="${toPath(post)}">${post.title}</a></h2>
          ${dateHtml(shop, post)}
          <p>${post.teaser}</p>
        </section>`,
    )
    const title = shop.t(texts.blog)
    const body = html`<h1>${title}</h1>
      ${all.length === 0 && html`<p>${shop.t(texts.empty)}</p>`}
      <div class="blog-list">${cards}</div>
      <p class="blog-links">
        ${page > 1 && html`<a href="/blog?page=${page - 1}">${shop.t(texts.newer)}</a>`}
        ${page < pageCount && html`<a href="/blog?page=${page + 1}">${shop.t(texts.older)}</a>`}
        <a href="/blog/feed.xml">${shop.t(texts.feed)}</a>
      </p>`
    return { title, body }
  })

  souk.page('/blog/:handle', (shop, { params }) => {
    const post = shop.find(posts, params['handle']!)?.value
    if (post === undefined || !isPublished(shop, post)) return null
    const products = post.products.flatMap((handle) => shop.product(handle) ?? [])
    const links = products.map(({ path, title }) => html`<li><a href="${path}">${title}</a></li>`)
    const related = html`<h2>${shop.t(texts.products)}</h2>
      <ul>
        ${links}
      </ul>`
    const body = html`<div class="blog-post">
      <h1>${post.title}</h1>
      ${dateHtml(shop, post)} ${post.cover && shop.image(post.cover, '', 'page')} ${shop.richText(post.body)}
      ${links.length > 0 && related}
    </div>`
    return { title: post.title, description: post.teaser, image: post.cover, body }
  })
}

/** Adds an Atom feed (RFC 4287) of the newest posts. The escaping of `html` is also valid for XML. */
function addFeed(souk: Souk, posts: Posts): void {
  const { html } = souk
  souk.page('/blog/feed.xml', (shop) => {
    const newest = selectPublished(shop, shop.list(posts)).slice(0, postsPerFeed)
    const toTime = (post?: Post): string => `${post?.day ?? '1970-01-01'}T00:00:00Z`
    // Replace control characters, which pasted text may contain. XML forbids most of them, so a feed reader
    // would reject the whole feed.
    const clean = (text: string): string => text.replace(/[\p{Cc}\uFFFE\uFFFF]/gu, ' ')
    // prettier-ignore
    const entries = newest.map((post) => html`<entry>
      <id>${shop.url}${toPath(post)}</id>
      <link href="${shop.url}${toPath(post)}"/>
      <title>${clean(post.title)}</title>
      <updated>${toTime(post)}</updated>
      <summary>${clean(post.teaser)}</summary>
    </entry>`)
    // prettier-ignore
    const text = html`<?xml version="1.0" encoding="utf-8"?>
      <feed xmlns="http://www.w3.org/2005/Atom">
        <id>${shop.url}/blog</id>
        <link rel="self" href="${shop.url}/blog/feed.xml"/>
        <link href="${shop.url}/blog"/>
        <title>${shop.name}: ${shop.t(texts.blog)}</title>
        <author><name>${shop.name}</name></author>
        <updated>${toTime(newest[0])}</updated>
        ${entries}
      </feed>`
    return { type: 'application/atom+xml; charset=utf-8', text }
  })
}

function addLinks(souk: Souk, posts: Posts): void {
  const { html } = souk
  souk.fill({
    menu: () => [{ label: texts.blog, href: '/blog' }],
    head: (shop) =>
      html`<link rel="alternate" type="application/atom+xml" title="${shop.name}" href="/blog/feed.xml" />`,
    sitemap: (shop) => ['/blog', ...selectPublished(shop, shop.list(posts)).map(toPath)],
    product(shop, { handle }) {
      const mentions = selectPublished(shop, shop.list(posts, { product: handle }))
      if (mentions.length === 0) return null
      return html`<h2>${shop.t(texts.mentions, { count: mentions.length })}</h2>
        <ul>
          ${mentions.map((post) => html`<li><a href="${toPath(post)}">${post.title}</a></li>`)}
        </ul>`
    },
  })
}

function setup(souk: Souk): void {
  const posts = souk.defineRecords({
    name: 'posts',
    fields: postFields,
    idField: 'handle',
    countMax: 2_000,
    urlPrefix: '/blog',
  })
  souk.style(styles)
  souk.adminRecords(posts, {
    menu: { section: 'store', label: texts.blog },
    noun: { en: 'post', de: 'Beitrag' },
    columns: ['title', 'day'],
    read: 'catalog:read',
    write: 'catalog:write',
  })
  addPages(souk, posts)
  addFeed(souk, posts)
  addLinks(souk, posts)
}

export default { apiVersion: 1, name: 'blog', setup } satisfies Extension
