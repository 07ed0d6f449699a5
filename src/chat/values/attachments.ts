/** A file attached to a message: its ID, name and type. Clients, gateways and servers share these rules. */
import { sha256 } from '#crypto';
import { baseUrlOf } from '../../lib/format';
import { count, countFrom, flag, nested, type Of, optional, text, textLike } from '../../lib/schema';
import { isLongerThan } from './text';

/** An unguessable 128-bit ID. */
export const FileId = textLike(/^[0-9a-f]{32}$/, 'the id of a file');
/** The width or height of a picture. */
export const Pixels = countFrom(1, 65_535);

export const Attachment = nested({
  id: FileId,
  name: text,
  bytes: count,
  /** The media type, as detected by `typeOf`. */
  type: text,
  /** The dimensions of an image, if the sender supplied them. */
  width: optional(Pixels),
  height: optional(Pixels),
  hasPreview: optional(flag),
});
/** `url` is set only in attachments that are delivered to a client. */
export type Attachment = Of<typeof Attachment> & { readonly url?: string };

/** The media type of all files that are downloaded instead of shown inline. */
export const DOWNLOAD = 'application/octet-stream';

/** The magic bytes of the formats that a browser may show inline. None of these formats can run a script. */
const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^\x89PNG\r\n/, 'image/png'],
  [/^\xff\xd8\xff/, 'image/jpeg'],
  [/^GIF8[79]a/, 'image/gif'],
  [/^RIFF....WEBP/s, 'image/webp'],
  [/^....ftypavi[fs]/s, 'image/avif'],
  [/^....ftypM4A /s, 'audio/mp4'],
  [/^....ftyp(iso.|mp4.|avc1|M4V |qt {2})/s, 'video/mp4'],
  [/^.\x45\xdf\xa3.*webm/s, 'video/webm'],
  [/^OggS/, 'audio/ogg'],
  [/^RIFF....WAVE/s, 'audio/wav'],
  [/^fLaC/, 'audio/flac'],
  [/^(ID3[^ -\xff]|\xff[\xe3\xf2\xf3\xfa\xfb])/, 'audio/mpeg'],
];
const SIGNATURE_BYTES = 48;

/** Detects a file's media type from its first bytes. The file name and the type claimed by the sender are ignored. */
export function typeOf(start: Uint8Array): string {
  const head = String.fromCharCode(...start.subarray(0, SIGNATURE_BYTES));
  return SIGNATURES.find(([signature]) => signature.test(head))?.[1] ?? DOWNLOAD;
}

/**
 * Derives a file's ID by hashing a secret of the uploader. Somebody who knows only a deleted file's ID therefore cannot
 * upload new content at its URL.
 */
export function idOfSecret(secret: string): string {
  return sha256(new TextEncoder().encode(secret)).slice(0, 32);
}

/** Characters replaced in file names: control characters, invisible and bidirectional ones, and those that Windows forbids. */
const UNSAFE = /[^ -~\xa1-\u{10ffff}]|[\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff<>:"|?*]/gu;
const WINDOWS_DEVICE = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;
const MAX_NAME_BYTES = 200;

/** Sanitizes a file name for saving: no path, no hidden file, nothing like a command-line option, and no disguised extension. */
export function safeName(wanted: string): string {
  const last = wanted.slice(Math.max(wanted.lastIndexOf('/'), wanted.lastIndexOf('\\')) + 1);
  const plain = last
    .toWellFormed()
    .replace(UNSAFE, '_')
    .replace(/^[ .~-]+/, '');
  const ending = /\.[a-z\d]{1,12}$/i.exec(plain)?.[0] ?? '';
  const start = [...plain.slice(0, plain.length - ending.length)].slice(0, MAX_NAME_BYTES);
  while (isLongerThan(start.join('') + ending, MAX_NAME_BYTES - 1)) start.pop();
  while (start.at(-1) === '.' || start.at(-1) === ' ') start.pop();
  const name = (start.join('') || 'file') + ending;
  return WINDOWS_DEVICE.test(name) ? `_${name}` : name;
}

/** Returns the download URL of a file. `webUrl` is the URL of the web app, whose fragment is ignored. */
export function urlOfFile(webUrl: string, { id, name }: Pick<Attachment, 'id' | 'name'>): string {
  // Also escape `!'()*`, which link detectors would treat as punctuation after the URL.
  const escaped = encodeURIComponent(name).replace(/[!'()*]/g, (one) => `%${one.charCodeAt(0).toString(16)}`);
  return `${baseUrlOf(webUrl)}files/${id}/${escaped}`;
}

/**
 * Returns the pseudo room key under which the history stores a file's chunks, as if they were messages. No real room
 * key begins with `/`.
 */
export function keyOfFile(number: number): string {
  return `/${number}`;
}

export function isOfFile(key: string): boolean {
  return key.startsWith('/');
}
