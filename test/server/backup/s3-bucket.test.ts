/** What the real servers of `test/processes/losses/` can't show. */

import { writeFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { S3Bucket, locateBucket } from '#server/backup/s3-bucket.ts'
import { readS3Credentials } from '#server/backup/s3-credentials.ts'
import { parseBucketUrl, restoreFlags } from '#server/flags/backup-flags.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const credentials = { accessKeyId: 'id', secretAccessKey: 'a/b+c=' }

async function connect(listener: RequestListener, timeoutMs?: number): Promise<S3Bucket> {
  const flags = { s3Endpoint: `http://127.0.0.1:${await startServer(listener)}`, s3Region: null }
  return new S3Bucket(parseBucketUrl('s3://bucket/shop')!, flags, credentials, timeoutMs)
}

test.each([
  ['shop', null, 'https://shop.s3.eu-west-1.amazonaws.com'],
  ['shop.example', null, 'https://s3.eu-west-1.amazonaws.com/shop.example'],
  ['backup', 'https://backup.example', 'https://backup.example/backup'],
  ['shop', 'https://{bucket}.s3.example', 'https://shop.s3.example'],
])('the bucket %s with the endpoint %s has the URL %s', (name, endpoint, url) => {
  expect(locateBucket(name, endpoint, 'eu-west-1')).toBe(url)
})

test('a failed upload is sent only once, with Content-MD5, and its error contains only the server’s status and error code', async () => {
  const sums: unknown[] = []
  const bucket = await connect(({ headers }, response) => {
    sums.push(headers['content-md5'])
    response
      .writeHead(503)
      .end(`<Error><Code>SlowDown</Code><Message>${headers.authorization}</Message></Error>`)
  })
  await expect(bucket.put('key', Buffer.from('abc'))).rejects.toThrow(
    /^the bucket refused an upload \(503 SlowDown\)$/,
  )
  expect(sums).toEqual(['kAFQmDzST7DWlj99KOF/cg=='])
})

test.each([
  [null, null, 'us-east-1'],
  ['https://s3.eu-central-1.amazonaws.com', null, 'eu-central-1'],
  ['https://s3.us-west-004.backblazeb2.com', null, 'us-west-004'],
  ['https://s3.example', null, 'us-east-1'],
  ['https://s3.example', 'fr-par', 'fr-par'],
])('a request to %s with --s3-region %s is signed for %s', async (s3Endpoint, s3Region, region) => {
  for (const name of ['AWS_REGION', 'AWS_DEFAULT_REGION']) vi.stubEnv(name, '')
  using send = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response())
  await new S3Bucket(parseBucketUrl('s3://bucket')!, { s3Endpoint, s3Region }, credentials).get('key')
  expect(new Headers(send.mock.calls[0]![1]!.headers).get('authorization')).toContain(`/${region}/s3/`)
})

test('the error for a redirect names the bucket’s real region', async () => {
  const bucket = await connect((_request, response) => {
    response
      .writeHead(301, { 'x-amz-bucket-region': 'eu-west-1' })
      .end('<Error><Code>PermanentRedirect</Code></Error>')
  })
  await expect(bucket.get('key')).rejects.toThrow('check --s3-region: the bucket is in eu-west-1')
})

test('a response that stops halfway times out', async () => {
  const bucket = await connect((_request, response) => void response.write('half'), 50)
  await expect(bucket.put('key', Buffer.of(1))).rejects.toThrow('did not respond in time')
})

test.each([
  ['<html>Welcome</html>', 'no valid listing'],
  ['<ListBucketResult><IsTruncated>false</IsTruncated><Contents>', 'no valid listing'],
  ['<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>', 'does not end'],
])('the invalid listing %s causes an error instead of looking like an empty bucket', async (body, error) => {
  const bucket = await connect((_request, response) => void response.end(body))
  await expect(Array.fromAsync(bucket.list(''))).rejects.toThrow(error)
})

test('S3 credentials are read from the default or only profile of a file, or from environment variables', () => {
  const path = join(temporaryDirectory(), 'credentials')
  const read = (text: string) => {
    writeFileSync(path, text)
    return readS3Credentials(path)
  }
  const lines = 'aws_access_key_id = id\r\n# comment\naws_secret_access_key=a/b+c=\n'
  for (const text of [lines, `[shop]\n${lines}`, `[default]\n${lines}[other]\naws_access_key_id = other`])
    expect(read(text)).toEqual(credentials)
  expect(() => read(`[one]\n${lines}[two]\n${lines}`)).toThrow('under [default]')
  const variables = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'a/b+c=', AWS_SESSION_TOKEN: 'token' }
  expect(readS3Credentials(null, variables)).toEqual({ ...credentials, sessionToken: 'token' })
  expect(() => readS3Credentials(null, {})).toThrow('--s3-credentials-file')
})

test('--to accepts only a valid time that includes its time zone', () => {
  const parse = (text: string) => restoreFlags.to.schema.safeParse(text).data
  for (const text of ['2027-01-31T14:05:00.000Z', '2027-01-31T15:05+01:00', '2027-01-31 14:05 UTC'])
    expect(parse(text)).toBe(Date.UTC(2027, 0, 31, 14, 5))
  for (const text of ['2027-01-31T14:05:00', '2027-01-31', '2027-02-31T14:05Z', 'yesterday'])
    expect(parse(text)).toBeUndefined()
})
