/** The collections, the promotion and the home page of the sample shop. */

import type { ClusterClient } from '#cli/client.ts'

const drawing = (name: string) => ({ src: `/drawings/${name}.svg`, alt: '' })

/** The sample shop's collections by handle, as request bodies for the admin API. */
export const sampleCollections = {
  favorites: {
    title: 'Our favorites',
    description: '<p>The pieces that we would take home ourselves.</p>',
    image: drawing('inlaid-oud'),
    products: [
      'hammered-copper-table-lamp',
      'fish-pattern-tagine',
      'indigo-kilim',
      'embossed-satchel',
      'inlaid-oud',
      'palm-leaf-market-basket',
      'filigree-pendant',
      'rose-garden-black-tea',
    ],
  },
  living: {
    title: 'Living',
    description: '<p>Lamps, rugs, textiles and baskets, made by hand in small workshops.</p>',
    image: drawing('madder-red-kilim'),
    filter: { categories: ['lamps', 'rugs', 'textiles', 'baskets'] },
  },
  kitchen: {
    title: 'Kitchen',
    description: '<p>Painted ceramics, and the spices and teas to fill them.</p>',
    image: drawing('fish-pattern-serving-bowl'),
    filter: { categories: ['ceramics', 'spices', 'tea'] },
  },
  accessories: {
    title: 'Accessories',
    description: '<p>Leather and jewelry that get better with wear.</p>',
    image: drawing('amber-drop-earrings'),
    filter: { categories: ['leather', 'jewellery'] },
  },
  gifts: {
    title: 'Gifts',
    description: '<p>Small things that are easy to give.</p>',
    filter: { tags: ['gift'] },
  },
}

/** The code of the sample's promotion. */
export const samplePromotionCode = 'KITCHEN-5'
const samplePromotion = {
  automatic: true,
  title: '15% off from 5 kitchen items',
  value: { type: 'percent', percent: '15' },
  quantityMin: 5,
  collections: ['kitchen'],
}

/** The sample shop's home page, as a request body for the admin API. */
export const sampleHome = {
  heading: 'Made by hand, made to last',
  text: '<p>Lamps, rugs, ceramics and spices from small workshops, chosen one piece at a time.</p>',
  image: drawing('mosaic-glass-hanging-lantern'),
  button: { label: 'Shop our favorites', href: '/collections/favorites' },
  collections: ['favorites', 'living', 'kitchen', 'accessories'],
}

/**
 * Adds the collections, the promotion for one of them, and the home page. Repeating it changes nothing.
 * @throws CliError
 */
export async function addSampleCollections(client: ClusterClient): Promise<void> {
  const put = (path: string, body: object): Promise<unknown> =>
    client.writeJson('PUT', `/api/admin/${path}`, body)
  for (const [handle, collection] of Object.entries(sampleCollections))
    await put(`collections/${handle}`, collection)
  await put(`discounts/${samplePromotionCode}`, samplePromotion)
  await put('home', sampleHome)
}
