/** The currencies that each country uses. */

/** The countries that use a currency, besides the country with which its code begins. */
const otherCountries: Readonly<Record<string, string>> = {
  AUD: 'CC CX HM KI NF NR TV',
  CHF: 'LI',
  DKK: 'FO GL',
  EUR: 'AD AT AX BE BG BL CY DE EE ES FI FR GF GP GR HR IE IT LT LU LV MC ME MF MQ MT NL PM PT RE SI SK SM TF VA XK YT',
  GBP: 'GG GI GS IM JE',
  ILS: 'PS',
  INR: 'BT',
  MAD: 'EH',
  NOK: 'BV SJ',
  NZD: 'CK NU PN TK',
  USD: 'AS BQ EC FM GU IO MH MP PA PR PW SV TC TL UM VG VI ZW',
  XAF: 'CF CG CM GA GQ TD',
  XCD: 'AG AI DM GD KN LC MS VC',
  XCG: 'CW SX',
  XOF: 'BF BJ CI GW ML NE SN TG',
  XPF: 'NC PF WF',
  ZAR: 'LS NA SZ',
}

/** Returns whether a country uses a currency. The code of a national currency begins with that of its country. */
export function usesCurrency(country: string, currency: string): boolean {
  return currency.slice(0, 2) === country || (otherCountries[currency]?.split(' ').includes(country) ?? false)
}
