import { defineFeature } from '#http/core/feature.ts'
import { giftCardEventTypes } from './node/gift-card.ts'

/** Gift cards and store credit. */
export const giftCardsFeature = defineFeature({
  routes: [],
  events: { subject: 'gift-card', types: giftCardEventTypes, fields: {}, serialize: () => ({}) },
})
