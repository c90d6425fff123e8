// A Vendure shop for the benchmark. It is copied next to Vendure's packages, and reads `products.csv` there.
// Arguments: `populate` or `serve`, and the port.

const { bootstrap, dummyPaymentHandler, DefaultLogger, LogLevel } = require('@vendure/core')
const { populate } = require('@vendure/core/cli')

const [command, port] = process.argv.slice(2)
const config = {
  apiOptions: { hostname: '127.0.0.1', port: Number(port) },
  authOptions: {
    tokenMethod: 'bearer',
    superadminCredentials: { identifier: 'admin', password: require('node:crypto').randomUUID() },
  },
  dbConnectionOptions: {
    type: 'better-sqlite3',
    database: 'vendure.sqlite',
    synchronize: command === 'populate',
    // As in Souk: a write-ahead log, and an fsync before a write is acknowledged.
    enableWAL: true,
    prepareDatabase: (database) =>
      database.pragma(`synchronous = ${command === 'populate' ? 'OFF' : 'FULL'}`),
  },
  paymentOptions: { paymentMethodHandlers: [dummyPaymentHandler] },
  logger: new DefaultLogger({ level: LogLevel.Error }),
}
const initialData = {
  defaultLanguage: 'en',
  defaultZone: 'Americas',
  countries: [{ name: 'United States', code: 'US', zone: 'Americas' }],
  taxRates: [{ name: 'Standard', percentage: 0 }],
  shippingMethods: [{ name: 'Ground', price: 0 }],
  paymentMethods: [
    {
      name: 'Invoice',
      handler: { code: dummyPaymentHandler.code, arguments: [{ name: 'automaticSettle', value: 'false' }] },
    },
  ],
  collections: [],
}

// Closing an idle connection could race with the next request on it.
const keepConnections = (app) => (app.getHttpServer().keepAliveTimeout = 0)

if (command === 'populate')
  void populate(() => bootstrap(config), initialData, 'products.csv').then(() => process.exit(0))
else void bootstrap(config).then(keepConnections)
// The benchmark holds the other end, so this process never outlives it.
process.stdin.on('end', () => process.exit(0)).resume()
