// Loaded into each node of any commit. It gives the node its zone, and sends its connections to other zones
// through the delaying proxies of `links.ts`.

import { Socket } from 'node:net'

const readFlag = (name) => process.argv[process.argv.indexOf(name) + 1]

if (process.argv.includes('--p2p')) {
  const { zone, proxies } = JSON.parse(process.env.BENCH_REGIONS)[readFlag('--name')]
  const ownPort = Number(readFlag('--p2p').split(':')[1])
  const connect = Reflect.get(Socket.prototype, 'connect')
  process.env.SOUK_ZONE = zone
  Socket.prototype.connect = function (...args) {
    // `net.connect` passes its arguments as one array.
    const [options] = args.flat()
    options.port = proxies[options.port - ownPort] ?? options.port
    return connect.apply(this, args)
  }
}
