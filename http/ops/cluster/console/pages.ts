import { operators } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { consoleView } from './console.ts'

/** How long the console waits for the visitor's home server. It must stay quick while nodes fail. */
const locateTimeoutMs = 500

/** The operations console. */
export const clusterPages = [
  operators.get('/cluster', costs.system, async ({ shop, context }) => {
    const user = shop.auth.findUser(context)
    const cart = user ? await shop.node.locateUser(user, locateTimeoutMs) : null
    return consoleView(shop, cart, new URL(context.req.url).hostname === 'localhost')
  }),
]
