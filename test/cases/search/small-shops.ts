/** Small catalogs in many languages. Each query lists all that it must find, best first. */

import type { JudgedShop, SampleProduct } from './judged-shop.ts'

/** `queries` maps queries, separated by `|`, to titles. The `others` are products that no query may find. */
function shop(
  locale: string,
  queries: { readonly [queries: string]: readonly (string | SampleProduct)[] },
  others: readonly (string | SampleProduct)[] = [],
): JudgedShop {
  const all = [...new Set([...others, ...Object.values(queries).flat()])]
  return {
    locale,
    products: all.map((one) => (typeof one === 'string' ? { title: one } : one)),
    queries: Object.entries(queries).flatMap(([texts, found]) =>
      texts.split('|').map((q) => ({ q, relevant: found.map((one) => all.indexOf(one)) })),
    ),
  }
}

const jumper = { title: 'Deck Jumper', values: ['Navy', 'Mustard'], skus: ['DJ-88214-N', 'DJ-88214-M'] }
const gloves = { title: 'Gloves', values: ['Brown', 'Black'] }

const english = shop(
  'en',
  {
    'dresser|dressers': ['Oak Dresser with six drawers'],
    dress: ['Red Dress', 'Oak Dresser with six drawers'],
    'printer|printers': ['Laser Printer'],
    linen: ['Linen Napkin'],
    'earrings|earring': ['Silver Hoop Earrings'],
    'boxer|boxers': ['Cotton Boxer Shorts'],
    organizers: ['Desk Organizer'],
    glasses: ['Round Reading Glasses', 'Wine Glass'],
    glass: ['Wine Glass', 'Round Reading Glasses'],
    watch: ['Smart Watch with a strap', 'Smartwatch'],
    raincoat: ['Rain Coat'],
    'tshirt|t-shirt|t shirt|T‑Shirts': ['Organic T-Shirt', 'A plain white T Shirt'],
    "levis|levi's|Levi’s|levi": ['Levi’s Jeans'],
    "oneill|o'neill|o neill|neill": ['O’Neill Wetsuit'],
    'h&m|hm': ['H&M Hoodie'],
    'usbc|usb-c|usb c': ['USB-C Hub'],
    'jackolantern|jack o lantern': ['Jack-o-Lantern'],
    'wh1000xm5|wh-1000xm5|1000xm5|wh 1000 xm5|wh-10': ['WH-1000XM5'],
    goretex: ['Gore-Tex™ Gaiters'],
    'entrée|entree|jalapeno': [{ title: 'Platter', description: 'An entr&eacute;e with jalape&#241;o' }],
  },
  ['Art Print', 'Bin Liner', 'Ear Plugs', 'Ring in a Box', 'Organ Stool', 'Address Book', 'Swatch Book'],
)

const sizes = shop(
  'en',
  {
    '1.5L|1,5 l|1.5 liters|1.50l': ['Jug 1.5 L', 'Water bottle 1.5L'],
    '15l|15 L': [{ title: 'Barrel 15L', skus: ['BARREL-15L'] }],
    '3/4"|3/4|¾″|3/4 inch': ['Brass fitting 3/4"'],
    '4/3': ['Lens adapter 4/3'],
    '1 1/2"|1½ in|1-1/2': ['Pipe 1½”'],
    '250ml|250 ml|soap 250ML': ['Soap 250 ml'],
    '160x230|160 x 230|160×230cm|160cm x 230cm|160*230': ['Rug 160×230 cm'],
    '1000 w|1,000W|1.000 watt': ['Heater 1000W'],
    '55"|55 inch|55in|55 Zoll': ['Screen 55-inch'],
    '10m2|10 m²': ['Tiles 10 m²'],
    '32x34|32/34|jeans 34': [{ title: 'Jeans', values: ['32/34'] }],
    'a4|A4 paper': [{ title: 'Notebook', description: 'A4 paper' }],
    '750 ml': [{ title: 'Flask', description: 'Sizes in ml', values: ['500', '750'] }],
  },
  ['Soap 500 ml, 250 g', 'Bucket 5 L', 'A set of 4 paper cups', 'Shirt L, pack of 15'],
)

const variants = shop(
  'en',
  {
    'mustard|navy jumper|88214|8821|8214|dj-88214-m|DJ88214M|dj 88214|214-n|jumper 88214': [jumper],
    'black gloves|gloves black|choice black|black glove': [gloves],
    'ab-cd.77|AB-CD.77|abcd77|cd.77|ab-cd|bcd': [{ title: 'Hook', skus: ['Ab-Cd.77'] }],
    '703.456.78|70345678|456.78': [{ title: 'Shelf', skus: ['703.456.78'] }],
    '036000291452|36000291452|0036000291452|291452': [{ title: 'Tissues', barcodes: ['036000291452'] }],
    '4006381333931|04006381333931': [{ title: 'Marker', barcodes: ['4006381333931'] }],
    ring: ['Ring'],
    '7': [{ title: 'Plug', skus: ['7'] }],
    'чай-12|ЧАЙ12': [{ title: 'Samovar', skus: ['ЧАЙ-12'] }],
  },
  ['Black Hat', { title: 'Twine', skus: ['STRING-2'] }],
)

const scripts = shop(
  'en',
  {
    'παπουτσια|ΠΑΠΟΥΤΣΙΑ|παπούτσια': ['Αθλητικά παπούτσια'],
    'ΚΑΦΕΣ|καφεσ|καφές': ['Ελληνικός καφές'],
    'KIRMIZI|kirmizi|kırmızı': ['Kırmızı ayakkabı'],
    'ipek|İPEK|IPEK': ['İpek şal'],
    'oeuf|œuf': ['Œuf en chocolat'],
    'smorrebrod|smoerrebroed|smørrebrød': ['Smørrebrød'],
    'lodz|łódź': ['Łódź'],
    'dong ho|đồng hồ': ['Đồng hồ'],
    bàn: ['Cái bàn gỗ', 'Bán'],
    'елка|ЁЛКА': ['Ёлка'],
    'чайник|чаиник': ['Чайник'],
    चीनी: ['चीनी'],
    'قهوة|قهوه|قَهْوَة': ['قَهْوَة عربية'],
    'فنجان|الفنجان': ['الفنجان'],
    'חולצה|החולצה': ['חולצה'],
    'ابريق|إبريق': ['إبريق'],
    שלום: ['שָׁלוֹם'],
    '42|٤٢|４２': ['حذاء ٤٢'],
    'sony|ＳＯＮＹ': ['ＳＯＮＹ'],
    waffle: ['Waﬄe iron'],
    '衬衫|纯棉|男士衬衫|棉': ['男士纯棉衬衫'],
    '绿茶|茉莉': ['有机茉莉绿茶'],
    '手机壳|iphone手机壳|iphone 15': ['iPhone15手机壳'],
    'シャツ|しゃつ|ｼｬﾂ|メンズシャツ|半袖': ['メンズ半袖シャツ'],
    'バッグ|ﾊﾞｯｸﾞ': ['トートバッグ'],
    'เสื้อ|ผู้ชาย|เสื้อผู้ชาย': ['เสื้อเชิ้ตผู้ชาย'],
    '운동화|남성 운동화|남성운동화': ['남성용 운동화를'],
    ກາເຟ: ['ເມັດກາເຟລາວ'],
  },
  ['चूना', '绿色茶杯', 'バックル', 'เสือ'],
)

const german = shop(
  'de-AT',
  {
    schuhe: ['Schuhe aus Leder', 'Ein Schuh', 'Laufschuhe', 'Kinderschuhregal'],
    'schrank|schränke|kuehlschrank|kuhlschrank|Kühlschränke|kuehlschraenke|kühl': ['Kühlschrank'],
    'lauf|laufschuh|lauf-schuhe|lauf schuhe': ['Laufschuhe'],
    'müsli|muesli': ['Muesli'],
    'öl|oel': ['Olivenöl'],
    'fussball|fußball|FUSSBALL|bälle': ['Fußball'],
    'wolljacke|wolljacken': ['Jacke aus Wolle'],
    sonnenbrille: ['Brille für die Sonne'],
    sofas: ['Sofa'],
    schüsseln: ['Salatschüssel'],
    Häuser: ['Haus für Vögel'],
    Rucksack: ['Rucksäcke'],
    Lampen: ['Lampe'],
    eis: ['Eis am Stiel'],
    handtuch: ['Hand\u00adtuch'],
  },
  ['Alkohol', 'Reis', { title: 'Decke', description: 'Ein Tuch, von Hand gewebt' }],
)

/** Shops whose queries must find exactly their relevant products, in that order. */
export const smallShops: readonly JudgedShop[] = [
  english,
  sizes,
  shop('en', {
    '1/2"|½ inch|1/2': ['Copper pipe 1/2 inch', 'Pipe 1 1/2"'],
    '0.5 oz|.5oz': ['Tin .5 oz'],
    '5 oz': ['Jar 5 oz'],
    '925': ['Chain, .925 silver'],
  }),
  shop(
    'en',
    {
      'chair red': [{ title: 'Chair', values: ['Red', 'Blue'] }],
      'shirt s': [{ title: 'Shirt', values: ['S', 'M'] }],
      'brush|brushes': ['Toothbrush'],
      'salt and pepper|salt & pepper': ['Salt & Pepper Mill'],
      'hook ab-cd': [{ title: 'Hook', skus: ['Ab-Cd.77'] }],
    },
    ['Chair in oak', { title: 'Shirt in linen', category: 'Shirts' }],
  ),
  shop('de', { 'hose s': [{ title: 'Hose', values: ['S', 'M'] }] }, ['Hose aus Leinen']),
  variants,
  scripts,
  german,
  shop('fr', {
    chevaux: ['Cheval à bascule'],
    "huile|l'huile|huiles": ['L’huile d’olive'],
    bijoux: ['Bijou'],
  }),
  shop('es', { zapatos: ['Zapato rojo'], 'lapices|lápices': ['Lápiz'] }),
  shop('it', { scarpe: ['Scarpa'] }),
  shop('pt-BR', { 'botões|botoes': ['Botão'] }),
  shop('nl', { 'stoelen|stoel': ['Bureaustoel'], tassen: ['Tas'] }),
  shop('sv', { stolar: ['Köksstol'] }),
  shop('ru', { 'красное платье|платья': ['Красные платья'] }),
  shop('tr', { 'ayakkabılar|AYAKKABI': ['Ayakkabı'], kitaplar: ['Kitap'] }),
  shop('el', { παπουτσια: ['Παπούτσι'] }),
  shop('ar', {
    حقيبة: ['الحقيبة'],
    'قميص|القميص|قمي': ['القميص'],
    'الكتاب|بالكتاب': ['كتاب'],
    أطفال: ['للأطفال'],
  }),
  shop('pl', { 'zolty|żółty': ['Żółty kubek'] }),
]
