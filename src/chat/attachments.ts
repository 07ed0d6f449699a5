/** A file as its line shows it: its id, its name and its type. Clients, gateways and servers judge these alike. */
import { sha256 } from '#crypto';
import { count, countFrom, flag, nested, type Of, optional, text, textLike } from '../lib/schema';
import { isLongerThan } from './text';

/** 128 bits that nobody can guess. Only the line of a file has its id, and whoever has the id gets the file. */
export const FileId = textLike(/^[0-9a-f]{32}$/, 'the id of a file');
/** The width or height of a picture. */
export const Pixels = countFrom(1, 65_535);

export const Attachment = nested({
  id: FileId,
  name: text,
  bytes: count,
  /** A media type, as `typeOf` has found it. */
  type: text,
  /** Of a picture, if its sender has told them. */
  width: optional(Pixels),
  height: optional(Pixels),
  hasPreview: optional(flag),
});
/** `url`: only in what a client gets. */
export type Attachment = Of<typeof Attachment> & { readonly url?: string };

/** The type of all files that are only ever downloaded. */
export const DOWNLOAD = 'application/octet-stream';

/** How the files begin that a browser may show. None of these can run a script. */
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

/** The media type of a file, by its first bytes. Its name, and what its sender says, count for nothing. */
export function typeOf(start: Uint8Array): string {
  const head = String.fromCharCode(...start.subarray(0, SIGNATURE_BYTES));
  return SIGNATURES.find(([signature]) => signature.test(head))?.[1] ?? DOWNLOAD;
}

/** Only the sender knows the secret. So no reader can bring the link of a deleted file back to life with another one. */
export function idOfSecret(secret: string): string {
  return sha256(new TextEncoder().encode(secret)).slice(0, 32);
}

/** Control characters, those that hide or turn text around, and those that Windows forbids. */
const UNSAFE = /[^ -~\xa1-\u{10ffff}]|[\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff<>:"|?*]/gu;
const WINDOWS_DEVICE = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;
const MAX_NAME_BYTES = 200;

/** A name under which a file can be saved: not a path, not hidden, not like an option, and with the ending that it shows. */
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

/** @param page the address of the page, with or without something after `#` */
export function urlOfFile(webUrl: string, { id, name }: Pick<Attachment, 'id' | 'name'>): string {
  // Whoever finds links in a text takes these for the end of a sentence.
  const escaped = encodeURIComponent(name).replace(/[!'()*]/g, (one) => `%${one.charCodeAt(0).toString(16)}`);
  return `${webUrl.replace(/\/?(#.*)?$/, '/')}files/${id}/${escaped}`;
}

/** The history keeps the pieces of a file like the lines of a room with this key. No other key begins so. */
export function keyOfFile(number: number): string {
  return `/${number}`;
}

export function isOfFile(key: string): boolean {
  return key.startsWith('/');
}
