/**
 * A made-up carrier for trying `live-rates.ts`. It is not an extension: run `node stand-in-carrier.ts`, and
 * enter http://127.0.0.1:4343 as the carrier's URL.
 */

import { createServer, type Server } from 'node:http'

/** Returns the carrier's HTTP server. Each price rises by 100 minor units per kilogram, rounded up. */
export function createCarrier(): Server {
  return createServer((request, response) => {
    const query = new URLSearchParams(request.url?.split('?')[1])
    const surcharge = 100 * Math.ceil(Number(query.get('grams')) / 1_000)
    const services = [
      { id: 'ground', name: 'Ground', amount: 600 + surcharge, days: 3 },
      { id: 'air', name: 'Air', amount: 1_800 + surcharge, days: 1 },
    ]
    const pickupPoints = ['1 Market Square', '20 Station Road'].map((street, index) => ({
      id: `locker-${query.get('postalCode')}-${index + 1}`,
      name: 'Locker',
      street: `${street}, ${query.get('postalCode')}`,
      amount: 300 + surcharge,
      days: 2,
    }))
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ currency: query.get('currency'), services, pickupPoints }))
  })
}

if (import.meta.main) createCarrier().listen(4343, '127.0.0.1')
