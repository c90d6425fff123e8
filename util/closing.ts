/** Makes a resource disposable, so that a `using` declaration closes it at the end of the block. */
export function closing<Resource extends { close(): unknown }>(resource: Resource): Resource & Disposable {
  return Object.assign(resource, { [Symbol.dispose]: () => void resource.close() })
}
