/** Lists warnings about the parts of a theme that shoppers won't see the way the merchant configured them. */

import type { SharedContext } from '#http/core/context.ts'
import { formatDecimal } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import { listAdjustments } from '#http/core/ui/theme/colors.ts'
import { listBrokenUrls } from '#http/core/ui/theme/styles.ts'
import { isHero, type Link, listSectionCollections, type Section } from '#node/shop/theme/schema/sections.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import type { Handle } from '#util/ids.ts'
import { parseImageUrl } from '#util/image.ts'
import { isDeadLink } from './storefront/navigation.ts'

const adjustmentTexts = {
  paper: msg(
    'Neither black nor white text is easy to read on the background {given} (contrast {contrast}:1). The shop uses {shown} instead.',
  ),
  ink: msg(
    'Text in {given} is hard to read on your background (contrast {contrast}:1). The shop uses {shown} instead.',
  ),
  accent: msg(
    'Links in {given} are hard to read on your background (contrast {contrast}:1). The shop uses {shown} instead.',
  ),
  fill: msg(
    'Buttons in {given} don’t stand out, or their labels are hard to read (contrast {contrast}:1). The shop uses {shown} instead.',
  ),
}

/** Lists a warning for each color with too little contrast, naming the color that the shop uses instead. */
export function listColorProblems(theme: Theme): string[] {
  return listAdjustments(theme).map(({ use, contrast, given, shown }) =>
    t(adjustmentTexts[use], { given, shown, contrast: formatDecimal(String(contrast), getAdminLanguage()) }),
  )
}

/** Lists a warning for each URL in `theme.css` that browsers won't load. */
export function listCssProblems(theme: Theme): string[] {
  return listBrokenUrls(theme)
    .slice(0, 20)
    .map((url) => t('theme.css can’t load {url}. Upload fonts here, and use full URLs for images.', { url }))
}

function listLinkProblems(
  shop: SharedContext,
  links: readonly (Pick<Link, 'label'> & { href?: string | null })[],
) {
  return links
    .filter(({ href }) => href && isDeadLink(shop, href))
    .map(({ label, href }) =>
      t('“{label}” links to {href}, which shoppers can’t open.', { label, href: href! }),
    )
}

/** Lists the links of the announcement, the menu and the footer that lead nowhere. */
export function listMenuProblems(
  shop: SharedContext,
  { announcement, menu, footerColumns }: Theme,
): string[] {
  const items = [...(menu ?? []), ...(footerColumns ?? [])].flatMap((item) => [item, ...item.links])
  return listLinkProblems(
    shop,
    announcement ? [{ ...announcement, label: announcement.text }, ...items] : items,
  )
}

/** The width in pixels below which an image is visibly stretched on a desktop. */
const imageWidthsMin = { banner: 1_280, 'image-with-text': 640 }

function listImageProblems(section: Section): string[] {
  if (!isHero(section)) return []
  const width = parseImageUrl(section.image?.src ?? '')?.width
  const min = imageWidthsMin[section.type]
  if (width === undefined || width >= min) return []
  return [
    t(
      'An image is {width, number} pixels wide, and looks blurred on large screens. Use at least {min, number}.',
      {
        width,
        min,
      },
    ),
  ]
}

/** Lists the products, collections and links of sections that shoppers won't see, and small images. */
export function listSectionProblems(shop: SharedContext, sections: readonly Section[]): string[] {
  const { catalog, collections } = shop.node
  const products = sections.flatMap((section) => (section.type === 'products' ? section.products : []))
  return [
    ...sections.flatMap(listImageProblems),
    ...[...new Set(sections.flatMap(listSectionCollections))]
      .filter((handle) => !collections.find(handle)?.published)
      .map((handle) =>
        t('The collection “{handle}” is skipped, because it is unpublished or does not exist.', { handle }),
      ),
    ...[...new Set(products)]
      .filter((handle) => catalog.productStatus(handle as Handle) !== 'active')
      .map((handle) =>
        t('The product “{handle}” is skipped, because it is not active or does not exist.', { handle }),
      ),
    ...listLinkProblems(
      shop,
      sections.flatMap((section) => ('button' in section && section.button) || []),
    ),
  ]
}

/** Lists all problems of a theme in this shop. */
export function listThemeProblems(shop: SharedContext, theme: Theme): string[] {
  const pages = theme.pages.flatMap(({ name, sections }) =>
    shop.node.content.findPageOrDraft(name) === null
      ? t('The sections for /pages/{name} appear once you add that page.', { name })
      : listSectionProblems(shop, sections),
  )
  return [
    ...listColorProblems(theme),
    ...listMenuProblems(shop, theme),
    ...listSectionProblems(shop, theme.home),
    ...pages,
    ...listCssProblems(theme),
  ]
}
