/**
 * Lists the objects of a bucket, and their old versions (ADR 107).
 *
 * A plain listing cannot be trusted in a bucket with versioning. SeaweedFS counts deleted keys against the page size, and
 * reports a page without enough other keys as the last one. So after each plain listing, the versions are listed from
 * its last key on. That is one short request on a server that lists correctly.
 */

import {
  ListObjectVersionsCommand,
  paginateListObjectsV2,
  type S3Client,
  type S3ServiceException,
} from '@aws-sdk/client-s3';

/**
 * The page size with which a listing continues behind many deleted keys. SeaweedFS reads its whole folder for each page
 * of versions, so skipping them by versions alone takes quadratic time. Its page size is a 16-bit number.
 */
const SKIPPING_PAGE_KEYS = 60_000;
/** The HTTP statuses with which a server says that it lacks a request or parameter, or that we lack the right to use it. */
const UNAVAILABLE: readonly number[] = [400, 403, 405, 501];

/** The names of the fields are those of S3's requests. */
export interface KeyRange {
  readonly Bucket: string;
  readonly Prefix: string;
}

/** An object, or one of its versions. `IsLatest` is false if it was deleted or overwritten. */
export interface Version {
  readonly Key?: string | undefined;
  readonly VersionId?: string | undefined;
  readonly IsLatest?: boolean | undefined;
  readonly LastModified?: Date | undefined;
  readonly Size?: number | undefined;
}

/** Lists all current objects, and possibly some old versions: at least one, if a deleted key follows the last object. */
export async function* currentObjects(client: S3Client, range: KeyRange): AsyncIterable<Version> {
  let objects = await plainListing(client, range);
  for (let after: string | undefined; ;) {
    yield* objects;
    after = objects.at(-1)?.Key ?? after;
    const page = await ifAvailable(client.send(new ListObjectVersionsCommand({ ...range, KeyMarker: after })));
    yield* page?.Versions ?? [];
    if (!page?.IsTruncated || (page.NextKeyMarker ?? '') <= (after ?? '')) return;
    after = page.NextKeyMarker;
    objects = (await ifAvailable(plainListing(client, { ...range, StartAfter: after }, SKIPPING_PAGE_KEYS))) ?? [];
  }
}

/** Lists all versions, each key's newest first. Lists nothing if the server or the credentials do not allow it. */
export async function* allVersions(client: S3Client, range: KeyRange): AsyncIterable<Version> {
  for (let markers = {}; ;) {
    const page = await ifAvailable(client.send(new ListObjectVersionsCommand({ ...range, ...markers })));
    yield* page?.Versions ?? [];
    const next = { KeyMarker: page?.NextKeyMarker, VersionIdMarker: page?.NextVersionIdMarker };
    if (!page?.IsTruncated || !next.KeyMarker || JSON.stringify(next) === JSON.stringify(markers)) return;
    markers = next;
  }
}

async function plainListing(client: S3Client, range: KeyRange & { StartAfter?: string | undefined }, MaxKeys?: number) {
  const objects: Version[] = [];
  const pages = paginateListObjectsV2({ client, stopOnSameToken: true }, { ...range, MaxKeys });
  for await (const { Contents = [] } of pages) for (const object of Contents) objects.push(object);
  return objects;
}

function ifAvailable<Result>(request: Promise<Result>): Promise<Result | undefined> {
  return request.catch((error: Partial<S3ServiceException>) => {
    if (!UNAVAILABLE.includes(error.$metadata?.httpStatusCode ?? 0)) throw error;
    return undefined;
  });
}
