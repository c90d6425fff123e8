/**
 * A fake provider of trackers at another site than the shop, and snippets as Google and Meta publish them.
 */

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, beforeEach } from 'vitest'

/** Calls `handle` for each past and future entry of the data layer, as Google's scripts do. */
const followLayer = (handle: string): string => `{
  const handle = ${handle}
  dataLayer.forEach(handle)
  dataLayer.push = (...entries) => {
    entries.forEach(handle)
    return Array.prototype.push.apply(dataLayer, entries)
  }
}`

const scripts: { readonly [path: string]: string } = {
  '/gtag/js': `document.cookie = '_ga=' + (/_ga=(\\w+)/.exec(document.cookie)?.[1] ?? Date.now()) + '; path=/'
    window.dataLayer ??= []
    ${followLayer(`(entry) => {
      if (String(entry) !== '[object Arguments]') return
      if (entry[0] === 'config') window.isConfigured = true
      if (entry[0] === 'event' && window.isConfigured)
        hit('gtag', entry[1], { ...entry[2], cookie: document.cookie })
    }`)}`,
  '/gtm.js': followLayer(`(entry) => entry.ecommerce && hit('gtm', entry.event, entry.ecommerce)`),
  '/fbevents.js': `fbq.callMethod = (kind, name, params) => kind === 'track' && hit('meta', name, params)
    fbq.queue.forEach((call) => fbq.callMethod(...call))`,
  '/library.js': 'window.library = { mount: (element, text) => element.append(text) }',
}

type Hit = { readonly tracker: string; readonly name: string; readonly params: { [name: string]: unknown } }

/** Starts the provider before the tests of a `describe`. It forgets its requests before each test. */
export function thirdParty() {
  const party = { origin: '', requests: [] as string[], hits: [] as Hit[] }
  const server = createServer(({ url = '', headers }, response) => {
    const { pathname, searchParams } = new URL(url, party.origin)
    party.requests.push(`${url} ${headers.referer}`)
    if (pathname === '/hit') party.hits.push(JSON.parse(searchParams.get('json')!) as Hit)
    const hit = `var hit = (tracker, name, params) => fetch('${party.origin}/hit?' +
      new URLSearchParams({
        json: JSON.stringify({ tracker, name, params }), page: location, from: document.referrer,
      }),
      { mode: 'no-cors', keepalive: true });`
    response.writeHead(200, { 'Content-Type': 'text/javascript' }).end(hit + (scripts[pathname] ?? ''))
  })
  beforeAll(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    party.origin = `http://localhost:${(server.address() as AddressInfo).port}`
  })
  beforeEach(() => void Object.assign(party, { requests: [], hits: [] }))
  afterAll(() => void server.close())
  return party
}

/**
 * Returns the snippets of Google Analytics, Tag Manager and the Meta Pixel, with `origin` instead of theirs.
 */
export function publishedSnippets(origin: string) {
  const analytics = `<!-- Google tag (gtag.js) -->
<script async src="${origin}/gtag/js?id=G-1"></script>
<script>
  window.dataLayer = window.dataLayer || [];
  function gtag(){dataLayer.push(arguments);}
  gtag('js', new Date());
  gtag('config', 'G-1');
</script>`
  const tagManager = `<script>(function(w,d,s,l,i){w[l]=w[l]||[];w[l].push({'gtm.start':
new Date().getTime(),event:'gtm.js'});var f=d.getElementsByTagName(s)[0],
j=d.createElement(s),dl=l!='dataLayer'?'&l='+l:'';j.async=true;j.src=
'${origin}/gtm.js?id='+i+dl;f.parentNode.insertBefore(j,f);
})(window,document,'script','dataLayer','GTM-1');</script>`
  const pixel = `<script>
!function(f,b,e,v,n,t,s)
{if(f.fbq)return;n=f.fbq=function(){n.callMethod?
n.callMethod.apply(n,arguments):n.queue.push(arguments)};
if(!f._fbq)f._fbq=n;n.push=n;n.loaded=!0;n.version='2.0';
n.queue=[];t=b.createElement(e);t.async=!0;
t.src=v;s=b.getElementsByTagName(e)[0];
s.parentNode.insertBefore(t,s)}(window, document,'script',
'${origin}/fbevents.js');
fbq('init', '1');
fbq('track', 'PageView');
</script>
<noscript><img height="1" width="1" style="display:none" src="${origin}/tr?noscript=1"/></noscript>
<script>
  const names = { view_item: 'ViewContent', add_to_cart: 'AddToCart', purchase: 'Purchase' }
  for (const [event, name] of Object.entries(names))
    document.addEventListener('souk:' + event, ({ detail: { value, currency } }) =>
      fbq('track', name, { value, currency }))
</script>`
  const origins = [origin]
  return {
    analytics: { purpose: 'analytics', origins, html: analytics },
    tagManager: { purpose: 'analytics', origins, html: tagManager },
    pixel: { origins, html: pixel },
  }
}
