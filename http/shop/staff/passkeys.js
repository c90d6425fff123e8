// Runs the WebAuthn ceremony of each form that `passkeyForm` renders. The RP ID defaults to this page's host.

/**
 * The JSON of a form's `data-passkey`.
 * @typedef {object} Ceremony
 * @property {PublicKeyCredentialCreationOptionsJSON | PublicKeyCredentialRequestOptionsJSON} options
 * @property {string} challengePath
 * @property {string[]} origins
 */

/** @param {Ceremony} ceremony */
async function askForPasskey({ options, challengePath }) {
  /** @type {{ challenge: string }} */
  const { challenge } = await (await fetch(challengePath)).json()
  const json = { ...options, challenge }
  return 'user' in json
    ? await navigator.credentials.create({
        publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(json),
      })
    : await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(json) })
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
    // Browsers don't say whether the person canceled or has no passkey.
    form.querySelector('[role=alert]')?.removeAttribute('hidden')
  }
}

for (const form of document.querySelectorAll('form[data-passkey]')) {
  /** @type {Ceremony} */
  const data = JSON.parse(/** @type {string} */ (form.dataset.passkey))
  if (!data.origins.includes(location.origin) || !globalThis.PublicKeyCredential?.parseRequestOptionsFromJSON)
    continue
  form.hidden = false
  form.nextElementSibling?.setAttribute('hidden', '')
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    void submitWithPasskey(/** @type {FormWith<'credential'>} */ (form), data)
  })
}
