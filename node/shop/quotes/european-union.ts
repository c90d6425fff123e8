/** The member states of the European Union, as ISO 3166-1 alpha-2 codes. */
export const memberStates: readonly string[] =
  'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ')

/** Returns whether a country is a member state of the European Union. */
export function isInEuropeanUnion(country: string | null): boolean {
  return country !== null && memberStates.includes(country)
}

/** The European Economic Area, with the parts of Finland and France that have their own country codes. */
export const eeaCountries: ReadonlySet<string> = new Set([
  ...memberStates,
  ...'IS LI NO AX GF GP MF MQ RE YT'.split(' '),
])

/** The currencies of the European Economic Area. The Swiss franc is left out, although Liechtenstein uses it. */
export const eeaCurrencies: ReadonlySet<string> = new Set(
  'EUR BGN CZK DKK HUF ISK NOK PLN RON SEK'.split(' '),
)
