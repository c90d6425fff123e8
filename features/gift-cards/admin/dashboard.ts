/** Tells staff of the imported cards whose codes can be guessed. */

import { giftCardsOf } from '#features/gift-cards/service.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { textLink } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { dashboardProblems, dashboardTimeoutMs, problemItem } from '#http/shop/dashboard/slots.ts'
import { cardHref, listPath, nameCard } from './card.ts'

/** The most cards that the dashboard names. Its link leads to all of them. */
const namedMax = 5

/** Lists the cards whose codes should be replaced. */
export const guessableProblems = dashboardProblems.fill({
  position: 25,
  permission: 'gift-cards:write',
  async render({ shop }) {
    const cards = giftCardsOf(shop)
    if (!cards.hasAny()) return []
    const page = await bestEffort(cards.list({ isGuessable: true, limit: namedMax }), dashboardTimeoutMs)
    if (!page?.items.length) return []
    const links = page.items.flatMap((card, at) => [
      at === 0 ? ': ' : ', ',
      textLink(cardHref(card.id), nameCard(card)),
    ])
    const text = t('Replace the codes of imported gift cards that count up')
    return [problemItem(`${listPath}?guessable=true`, text, ...links, page.next === null ? '' : ', …')]
  },
})
