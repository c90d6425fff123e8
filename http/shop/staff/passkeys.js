// Runs the WebAuthn ceremony of each form that `passkeyForm` renders. The RP ID defaults to this page's host.

/**
 * The JSON of a form's `data-passkey`.
 * @typedef {object} Ceremony
 * @property {Omit<PublicKeyCredentialCreationOptionsJSON, 'extensions'>
 *   | Omit<PublicKeyCredentialRequestOptionsJSON, 'extensions'>} options
 * @property {string} challengePath
 * @property {string[]} origins
 */

// Convert options and credentials to and from JSON by hand, because Safari has the built-in conversions only
// since 18.4.
/** @param {string} text */
const fromBase64url = (text) =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (letter) => letter.charCodeAt(0))
/** @param {ArrayBuffer} bytes */
const toBase64url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
/** @param {PublicKeyCredentialDescriptorJSON[]} [list] */
const toDescriptors = (list = []) => list.map((one) => ({ ...one, id: fromBase64url(one.id) }))

/**
 * @param {Ceremony['options']} options
 * @param {Uint8Array} challenge
 */
function callAuthenticator(options, challenge) {
  if (!('user' in options)) {
    const publicKey = { ...options, challenge, allowCredentials: toDescriptors(options.allowCredentials) }
    return navigator.credentials.get(/** @type {CredentialRequestOptions} */ ({ publicKey }))
  }
  const user = { ...options.user, id: fromBase64url(options.user.id) }
  const publicKey = {
    ...options,
    challenge,
    user,
    excludeCredentials: toDescriptors(options.excludeCredentials),
  }
  return navigator.credentials.create(/** @type {CredentialCreationOptions} */ ({ publicKey }))
}

/** @param {Ceremony} ceremony */
async function askForPasskey({ options, challengePath }) {
  /** @type {{ challenge: string }} */
  const { challenge } = await (await fetch(challengePath)).json()
  const credential = await callAuthenticator(options, fromBase64url(challenge))
  const { id, type, response } = /** @type {PublicKeyCredential} */ (credential)
  const fields = ['clientDataJSON', 'attestationObject', 'authenticatorData', 'signature']
    .filter((name) => name in response)
    .map((name) => [name, toBase64url(Reflect.get(response, name))])
  return { id, rawId: id, type, response: Object.fromEntries(fields) }
}

/**
 * @param {FormWith<'credential'>} form
 * @param {Ceremony} data
 */
async function submitWithPasskey(form, data) {
  try {
    form.elements.credential.value = JSON.stringify(await askForPasskey(data))
    form.submit()
  } catch {
    // Show a generic error, because browsers don't reveal whether the person canceled or has no passkey.
    form.querySelector('[role=alert]')?.removeAttribute('hidden')
  }
}

for (const form of document.querySelectorAll('form[data-passkey]')) {
  /** @type {Ceremony} */
  const data = JSON.parse(/** @type {string} */ (form.dataset.passkey))
  if (!data.origins.includes(location.origin) || !globalThis.PublicKeyCredential) continue
  form.hidden = false
  form.nextElementSibling?.setAttribute('hidden', '')
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    void submitWithPasskey(/** @type {FormWith<'credential'>} */ (form), data)
  })
}
