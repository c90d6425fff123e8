import { readFlagFile, UsageError } from '#server/flags/command-line.ts'

/** An access key. Temporary ones have a `sessionToken`. */
export type S3Credentials = {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
}

/**
 * Returns the values of the profile `default`, or else of the only profile, with their names in upper case.
 */
function readProfile(text: string): NodeJS.ProcessEnv {
  const profiles = new Map<string, Record<string, string>>()
  let profile = 'default'
  for (const line of text.split('\n').map((each) => each.trim())) {
    profile = /^\[(.*)\]$/.exec(line)?.[1] ?? profile
    const [, name, , value = ''] = /^(\w+)\s*=\s*(["']?)(.*)\2$/.exec(line) ?? []
    if (name !== undefined) profiles.getOrInsert(profile, {})[name.toUpperCase()] = value
  }
  return (profiles.size === 1 ? [...profiles.values()][0] : profiles.get('default')) ?? {}
}

/**
 * Reads a file in the format of `~/.aws/credentials`, or the AWS_* variables if `path` is null.
 * @throws UsageError, whose message never contains the credentials.
 */
export function readS3Credentials(
  path: string | null,
  environment: NodeJS.ProcessEnv = process.env,
): S3Credentials {
  if (path === null) return toCredentials(environment, null)
  return parseS3Credentials(readFlagFile(path, '--s3-credentials-file'), path)
}

/** Parses the text of a credentials file. `path` is for the message. Throws like `readS3Credentials`. */
export function parseS3Credentials(text: string, path: string): S3Credentials {
  return toCredentials(readProfile(text), path)
}

function toCredentials(variables: NodeJS.ProcessEnv, path: string | null): S3Credentials {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId = '',
    AWS_SECRET_ACCESS_KEY: secretAccessKey = '',
    AWS_SESSION_TOKEN: sessionToken = '',
  } = variables
  // Accept only printable ASCII in the key id and the token. They go into HTTP headers, and the error for an
  // invalid header would reveal them.
  if (accessKeyId !== '' && secretAccessKey !== '' && /^[!-~]+$/.test(accessKeyId + sessionToken))
    return { accessKeyId, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) }
  throw new UsageError(
    path === null
      ? 'a bucket needs --s3-credentials-file FILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
      : `--s3-credentials-file: ${path} needs the lines "aws_access_key_id = …" and ` +
          '"aws_secret_access_key = …", under [default] if it has several profiles',
  )
}
