// Prints the directory of this Node.js if Souk can run on it. Otherwise it prints why not, and exits with 1.
// It is plain JavaScript, because it must also run on a Node.js that is too old or cannot strip types.

const { dirname } = require('path')

/**
 * The features that Souk needs and that a Node.js build or configuration can lack. Each probe returns a falsy
 * value or throws if its feature is missing.
 */
const requirements = {
  'Node.js 26 or newer': () => parseInt(process.versions.node) >= 26,
  // Node.js needs WebAssembly to strip TypeScript types, and for the HTTP parser of `fetch`.
  'type stripping and WebAssembly': () => process.features.typescript && WebAssembly,
  // A Node.js built with small ICU has only English locale data, and lacks the code pages that imported CSV
  // files may use.
  'the full ICU data': () => Intl.NumberFormat.supportedLocalesOf('de').length > 0 && new TextDecoder('gbk'),
  // The first three algorithms secure the connections between nodes, and scrypt hashes passwords. OpenSSL's
  // FIPS mode disables some of them.
  'ChaCha20-Poly1305, X25519, Ed25519 and scrypt in OpenSSL': () => {
    const crypto = require('crypto')
    crypto.createCipheriv('chacha20-poly1305', Buffer.alloc(32), Buffer.alloc(12), { authTagLength: 16 })
    crypto.generateKeyPairSync('x25519')
    crypto.generateKeyPairSync('ed25519')
    return crypto.scryptSync('', '', 1, { N: 2 })
  },
}

function isMet(name) {
  try {
    return Boolean(requirements[name]())
  } catch {
    return false
  }
}

const missing = Object.keys(requirements).find((name) => !isMet(name))
if (missing === undefined) {
  console.log(dirname(process.execPath))
} else {
  console.error(`souk: can't use ${process.execPath} (${process.version}), because Souk needs ${missing}.`)
  process.exitCode = 1
}
