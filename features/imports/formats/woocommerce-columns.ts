/**
 * The columns of WooCommerce's product export. Their titles are in the language of the shop's admin; their
 * values are not.
 */

import { mapValues } from 'es-toolkit/object'
import type { ValueReader } from '#features/imports/csv/values.ts'
import { type ColumnFields, labelFields } from '#http/core/csv/columns.ts'
import { nameAmountColumns } from '#http/core/csv/currencies.ts'
import { Header, type Column } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { listTitles } from './lists.ts'
import { listOptionFields } from './shopify-columns.ts'

/**
 * Titles in English, German, French, Spanish, Italian, Portuguese, Dutch and Russian, and the importer's
 * field names, separated by `|`.
 */
const translations = {
  id: 'ID',
  type: 'Type|Typ|Tipo|Тип',
  sku: 'SKU|Artikelnummer|UGS|COD|REF|Артикул',
  barcode: 'GTIN, UPC, EAN, or ISBN|GTIN|EAN',
  /** The barcode column of a plugin such as Germanized, which counts where WooCommerce's own is empty. */
  pluginBarcode: 'GTIN|EAN',
  name: 'Name|Nom|Nombre|Nome|Naam|Имя',
  published: 'Published|Veröffentlicht|Publié|Publicado|Pubblicato|Gepubliceerd|Опубликован|status',
  visibility:
    'Visibility in catalog|Visibility in catalogue|Sichtbarkeit im Katalog|Visibilité dans le catalogue|' +
    'Visibilidad en el catálogo|Visibilità nel catalogo|Visibilidade no catálogo|' +
    'Zichtbaarheid in catalogus|Видимость в каталоге|catalog_visibility',
  shortDescription:
    'Short description|Kurzbeschreibung|Description courte|Descripción corta|Breve descrizione|' +
    'Descrição curta|Korte beschrijving|Короткое описание|Краткое описание',
  description: 'Description|Beschreibung|Descripción|Descrizione|Descrição|Beschrijving|Описание',
  saleStart:
    'Date sale price starts|Datum, an dem Angebotspreis beginnt|Date de début de promo|' +
    'Día en que empieza el precio rebajado|Data di partenza del prezzo in saldo|date_on_sale_from',
  saleEnd:
    'Date sale price ends|Datum, an dem Angebotspreis endet|Date de fin de promo|' +
    'Día en que termina el precio rebajado|Data in cui termina l’offerta|date_on_sale_to',
  taxStatus:
    'Tax status|Steuerstatus|État de la TVA|Estado del impuesto|Stato delle imposte|' +
    'Status do imposto|Btw status',
  taxClass:
    'Tax class|Steuerklasse|Classe de TVA|Clase de impuesto|Aliquota di imposta|Classe de imposto|' +
    'Belastingklasse|Налоговый класс',
  inStock:
    'In stock?|Vorrätig?|En stock ?|¿En inventario?|¿Existencias?|Em estoque?|Op voorraad?|' +
    'В наличии?|stock_status',
  stock: 'Stock|Lager|Lagerbestand|Bestand|Inventario|Magazzino|Estoque|Voorraad|Запасы|stock_quantity',
  backorders:
    'Backorders allowed?|Lieferrückstände erlaubt?|Autoriser les commandes de produits en rupture ?|' +
    '¿Permitir reservas de productos agotados?|Abilita gli ordini arretrati?|São permitidas encomendas?|' +
    'Nabestellingen toestaan?|Возможен ли предзаказ?|backorders',
  salePrice:
    'Sale price|Angebotspreis|Tarif promo|Precio rebajado|Prezzo in offerta|Preço promocional|Actieprijs|' +
    'Акционная цена',
  regularPrice:
    'Regular price|Regulärer Preis|Tarif régulier|Precio normal|Prezzo di listino|Preço|' +
    'Reguliere prijs|Базовая цена',
  /** WooCommerce's own cost of goods sold, and the columns of two plugins. */
  cost: 'Cost of goods|cogs_value|Meta: _wc_cog_cost|Meta: _alg_wc_cog_cost',
  /** WooCommerce itself has no customs data. These are the columns of plugins, such as Germanized. */
  customsCode: 'Meta: _hs_code|HS Code',
  originCountry: 'Meta: _manufacture_country|Meta: _country_of_origin|Country of origin',
  categories: 'Categories|Kategorien|Categorías|Categorie|Categorieën|Категории|category_ids',
  tags: 'Tags|Schlagwörter|Étiquettes|Etiquetas|Tag|Etichette|Метки|tag_ids',
  shippingClass:
    'Shipping class|Versandklasse|Classe d’expédition|Clase de envío|Classe di spedizione|Classe de entrega|' +
    'Verzendklasse|Класс доставки|shipping_class_id',
  images: 'Images|Bilder|Imágenes|Immagini|Immagine|Imagens|Afbeeldingen|Изображения',
  parent: 'Parent|Übergeordnetes Produkt|Superior|Genitore|Ascendente|Hoofd|Родительский|parent_id',
  position: 'Position|Posición|Posizione|Posição|Positie|Позиция',
  brands: 'Brands|Brand|Marken|Marques|Marcas|Marchi|Merken|Бренды',
  seoTitle: 'Meta: _yoast_wpseo_title|Meta: rank_math_title',
  seoDescription: 'Meta: _yoast_wpseo_metadesc|Meta: rank_math_description',
  /** The columns of Polylang and WPML. */
  language:
    'Language|Sprache|Langue|Idioma|Lingua|Taal|Язык|Meta: _wpml_import_language_code|_wpml_import_language_code|WPML Language Code',
  translationGroup:
    'Translation group|Übersetzungsgruppe|Groupe de traduction|Meta: _wpml_import_translation_group|_wpml_import_translation_group',
  /** The columns of Germanized's unit price. */
  totalMeasureUnit: 'Unit|Einheit',
  baseMeasure: 'Unit base|Grundpreiseinheit|Grundpreiseinheiten',
  totalMeasure: 'Unit product|Produkteinheit|Produkteinheiten',
} as const
type Field = keyof typeof translations
const titlesByField = mapValues(translations, (all) => all.split('|')) as Record<Field, string[]>

const attributeTranslations = {
  name:
    'Attribute # name|Attribut # Name|Nom de l’attribut #|Nombre del atributo #|Nome dell’attributo #|' +
    'Attributo # nome|Nome do atributo #|Attribuut # naam|Имя атрибута #|Название атрибута #',
  value:
    'Attribute # value(s)|Attribut # Wert(e)|Valeur(s) de l’attribut #|Valor(es) del atributo #|' +
    'Valore dell’attributo #|Attributo # valuta(e)|Valores do atributo #|Attribuut # waarde(n)|' +
    'Значение(-я) аттрибута(-ов) #|Значения атрибутов #',
  visible:
    'Attribute # visible|Attribut # sichtbar|Attribut # visible|Atributo visible #|Attributo # visibile|' +
    'Visibilidade do atributo #',
}
/** The most attributes that are read. The columns of further ones are reported as ignored. */
const attributesMax = 100

/**
 * The positions of the fields in a complete export, as offsets from the name column (`afterName`) and from
 * the weight column (`afterWeight`).
 */
const afterName = {
  name: 0,
  published: 1,
  visibility: 3,
  shortDescription: 4,
  description: 5,
  saleStart: 6,
  saleEnd: 7,
  inStock: 10,
  stock: 11,
  taxStatus: 8,
  taxClass: 9,
}
const afterWeight = {
  backorders: -2,
  salePrice: 6,
  regularPrice: 7,
  categories: 8,
  tags: 9,
  shippingClass: 10,
  images: 11,
  parent: 14,
  position: 20,
}

function readUnit(title = ''): string | undefined {
  return /[(（]([^()（）]{1,10})[)）]$/.exec(title.slice(-12))?.[1]
}

/**
 * Translates a header to English by column position, which works because a complete export has the same
 * column order in every language. Returns the titles unchanged if the header is not that of a complete
 * export.
 */
function translateByOrder(header: Header): string[] {
  const { titles } = header
  const names = [...titles]
  const name = titles[3]?.includes('GTIN') === true ? 4 : 3
  // Find the weight column. It is the first of four consecutive titles with a unit in parentheses (weight,
  // length, width, height). It is 15 columns after the name, or 14 in WooCommerce releases before 3.5.
  const weight = [name + 14, name + 15].find((at) =>
    [0, 1, 2, 3].every((step) => readUnit(titles[at + step])),
  )
  if (weight === undefined) return names
  // Check that this is a complete export in the standard order. No particular title can be required, because
  // even "ID" and "URL" may be translated. But the titles that are recognized must be at their standard
  // positions.
  const own = titles.slice(0, weight + afterWeight.position + 1)
  const isComplete = own.length > weight + afterWeight.position && !/[\d:]/.test(own.at(-1) ?? '')
  const url = own.findIndex((title) => /URL/i.test(title))
  const isAt = (field: Field, at: number): boolean => (header.find(titlesByField[field]) ?? at) === at
  const isInOrder =
    url === -1
      ? isAt('regularPrice', weight + afterWeight.regularPrice) && isAt('position', own.length - 1)
      : /URL/i.test(titles[weight + 18] ?? '')
  if (!isComplete || !isInOrder || !isAt('id', 0) || !isAt('name', name)) return names
  const place = (start: number, distances: { readonly [field in Field]?: number }): void => {
    for (const [field, distance] of Object.entries(distances))
      names[start + distance] = titlesByField[field as Field][0]!
  }
  place(0, { id: 0, type: 1, sku: 2 })
  place(name, afterName)
  place(weight, afterWeight)
  names[weight] = `Weight (${readUnit(titles[weight])})`
  // Find and rename the attribute columns: each attribute is a run of four columns whose titles contain its
  // number. Downloads have numbered columns too, but at most three each, and one of them has "URL" in its
  // title.
  for (let at = weight + afterWeight.position + 1, number = 1; at + 4 <= titles.length; at += 1) {
    const run = titles.slice(at, at + 4)
    if (!run.every((title) => /\d+/.exec(title)?.[0] === String(number) && !/URL|ID|:/.test(title))) continue
    names.splice(at, 3, ...['name', 'value(s)', 'visible'].map((part) => `Attribute ${number} ${part}`))
    number += 1
  }
  return names
}

function listAttributeTitles(index: number, part: keyof typeof attributeTranslations): string[] {
  return attributeTranslations[part].replaceAll('#', String(index + 1)).split('|')
}

const labels = {
  id: msg('ID'),
  type: msg('Type'),
  parent: msg('Parent product'),
  title: msg('Title'),
  shortDescription: msg('Short description'),
  description: msg('Description'),
  published: msg('Status'),
  sku: msg('SKU'),
  barcode: msg('Barcode'),
  price: msg('Price'),
  salePrice: msg('Sale price'),
  cost: msg('Cost'),
  stock: msg('Stock'),
  taxClass: msg('Tax class'),
  customsCode: msg('Customs code'),
  originCountry: msg('Country of origin'),
  categories: msg('Category'),
  tags: msg('Tags'),
  brands: msg('Vendor'),
  images: msg('Images'),
  language: msg('Language'),
}

/** The fields for which staff can choose a column. */
export const wooFields: ColumnFields = {
  ...labelFields({ ...titlesByField, title: titlesByField.name, price: titlesByField.regularPrice }, labels),
  ...listOptionFields(listAttributeTitles),
}

/** Returns the header in which the columns of a complete export have their English names. */
export function translateWooHeader(given: Header): Header {
  const names = translateByOrder(given).map((title) =>
    /^GTIN\W+UPC/i.test(title) ? 'GTIN, UPC, EAN, or ISBN' : title,
  )
  return new Header(given.titles, given.line, names)
}

/** Returns whether a translated header is WooCommerce's, whatever columns have been added to it. */
export function isWooCommerce(header: Header): boolean {
  const has = (field: Field): boolean => header.has(titlesByField[field])
  const listPrices = ['Price', ...listTitles.price]
  const hasListPrice = nameAmountColumns(header, listPrices).has(listPrices)
  const hasPrice = has('regularPrice') || (has('salePrice') && !hasListPrice)
  // Many lists have a type, a name and a status. WooCommerce's export has no `Price`, and no `Status` unless
  // all of its titles are the importer's field names.
  const isList =
    hasListPrice ||
    (header.has('Status') && !header.has('Published', 'parent_id', 'stock_quantity', 'stock_status'))
  if (!hasPrice && (isList || !(has('type') && has('name') && has('published')))) return false
  if (header.has('Title') && !has('name')) return false
  const hasOwnKey = has('name') || (has('sku') && has('regularPrice'))
  const hasShopifyValues = header.has('Variant Price', 'Price', 'Option1 Value')
  return !header.has('Handle', 'URL handle') || (hasOwnKey && !hasShopifyValues)
}

/** The context for reading one WooCommerce product. */
export type WooReading = {
  readonly columns: WooColumns
  readonly values: ValueReader
  readonly nowMs: number
}
/** The position of each known column in a file. */
export type WooColumns = ReturnType<typeof findWooColumns>

/**
 * Finds the position of each known column in a translated header, and marks those that are imported, so that
 * the others can be reported as ignored.
 */
export function findWooColumns(header: Header) {
  // If a title occurs twice, import the first column. Plugins append columns with the same titles as
  // WooCommerce's own.
  // Report the column of positions as ignored. It sorts the variations, but the order of the products is lost.
  const columns = mapValues(titlesByField, (titles, field) =>
    field === 'position' ? header.find(titles) : header.keepFirst(titles),
  )
  const attributes = Array.from({ length: attributesMax }, (_, index) => {
    const list = (part: keyof typeof attributeTranslations): string[] => listAttributeTitles(index, part)
    if (!header.has(list('name')) || !header.has(list('value'))) return []
    const visible = header.keepFirst(list('visible'))
    return [{ name: header.keep(list('name')), value: header.keep(list('value')), visible }]
  })
  const weightTitle = header.names.find((title) => /^(weight|gewicht|poids|peso|вес)\s?\(/i.test(title))
  return {
    ...(columns as Record<Field, Column>),
    attributes: attributes.flat(),
    weight: weightTitle === undefined ? undefined : header.keepFirst(weightTitle),
    weightUnit: readUnit(weightTitle) ?? '',
  }
}
