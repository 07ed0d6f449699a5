/**
 * Removes the location from a photo's metadata before it is uploaded. Pure.
 *
 * JPEG, HEIC, AVIF, WebP and TIFF embed the same Exif and XMP blocks, so these are found by their signatures and overwritten in
 * place. No offset moves, and the pixels, the orientation and the colour profile stay. Embedded second images are covered too.
 */
import type { FileToSend } from './transfers';

type FileContent = Pick<FileToSend, 'bytes' | 'read'>;

/** Decodes each byte to one character, so that offsets in the text are offsets in the file. */
const LATIN1 = new TextDecoder('latin1');
const PHOTO = /^(?:ÿØÿ|.PNG|RIFF....WEBP|II\*\0|MM\0\*|....ftyp(?:hei|hev|m[is]f1|avi)|....JXL )/s;
/** A photo is held in memory while it is cleaned, so a larger one is refused. */
const MAX_PHOTO_BYTES = 256 * 1024 * 1024;
/** An Exif block starts with a TIFF header, which gives its byte order. */
const TIFF_HEADER = /II\*\0|MM\0\*/g;
const GPS_DIRECTORY_TAG = 0x8825;
const ENTRY_BYTES = 12;
/** No real Exif directory has more entries. Limits the work on image data that happens to look like a header. */
const MAX_ENTRIES = 512;
/** The size of one value, by TIFF field type. */
const TYPE_BYTES = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
const XMP_NAME = String.raw`[\w-]{1,32}:(?:GPS\w*|Latitude|Longt?itude|Location\w*|City|State|Country\w*)`;
/** An XMP property that gives a place, as an attribute or an element. */
const XMP_PLACE = new RegExp(
  String.raw`\s${XMP_NAME}=(?:"[^"<]*"|'[^'<]*')|<(${XMP_NAME})[\s>][^\0]{0,8192}?</\1>`,
  'gi',
);
/** Coordinates in the form of ISO 6709, as in the video clip of a motion photo. */
const COORDINATES = /[+-]\d\d\.\d+[+-]\d{3}\.\d+(?:[+-][\d.]+)?\//g;
/** The start of a PNG chunk with metadata that is compressed or in hexadecimal, and so cannot be searched, or that is a GPS field. */
const PNG_METADATA = /^(?:..Xt(?:Raw profile type (?:exif|app1|xmp)|exif:GPS)|..XtXML:com\.adobe\.xmp\0(?!\0\0))/i;

/**
 * Returns a photo without its location data, or undefined if the file is not a photo or has no location.
 * @throws Error if the photo is too large to process in memory
 */
export async function withoutLocation(file: FileContent): Promise<FileContent | undefined> {
  const start = LATIN1.decode(await file.read(0, Math.min(16, file.bytes)));
  if (!PHOTO.test(start)) return undefined;
  if (file.bytes > MAX_PHOTO_BYTES)
    throw new Error('the photo is too large to remove its location; send it in an archive');
  const content = new Uint8Array(await file.read(0, file.bytes));
  const clean = start.startsWith('PNG', 1) ? withoutPngChunks(content) : eraseLocation(content) && content;
  if (!clean) return undefined;
  return { bytes: clean.length, read: async (offset, length) => clean.subarray(offset, offset + length) };
}

/** Overwrites all location data. @returns whether there was any */
function eraseLocation(bytes: Uint8Array): boolean {
  const text = LATIN1.decode(bytes);
  const places = [...text.matchAll(XMP_PLACE), ...text.matchAll(COORDINATES)];
  for (const { index, 0: place } of places) bytes.fill(0x20, index, index + place.length);
  const blocks = [...text.matchAll(TIFF_HEADER)].filter(({ index }) => eraseGpsDirectory(bytes.subarray(index)));
  return places.length + blocks.length > 0;
}

/** Empties the GPS directory of an Exif block, and zeroes the values that it points to. @returns whether it had entries */
function eraseGpsDirectory(exif: Uint8Array): boolean {
  const view = new DataView(exif.buffer, exif.byteOffset, exif.length);
  const isLittleEndian = exif[0] === 0x49;
  const short = (at: number) => (at + 2 > exif.length ? 0 : view.getUint16(at, isLittleEndian));
  const long = (at: number) => (at + 4 > exif.length ? 0 : view.getUint32(at, isLittleEndian));
  const entriesAt = (at: number) =>
    Array.from({ length: short(at) > MAX_ENTRIES ? 0 : short(at) }, (_, entry) => at + 2 + entry * ENTRY_BYTES);
  const pointer = entriesAt(long(4)).find((at) => short(at) === GPS_DIRECTORY_TAG && long(at + 4) === 1);
  const directory = pointer ? long(pointer + 8) : 0;
  const entries = directory ? entriesAt(directory) : [];
  if (entries.length === 0) return false;
  for (const at of entries) {
    const from = long(at + 8);
    const length = long(at + 4) * (TYPE_BYTES[short(at + 2)] ?? 0);
    // A value of up to four bytes is stored in the entry itself.
    if (length > 4 && from + length <= exif.length) exif.fill(0, from, from + length);
  }
  exif.fill(0, directory, directory + 2 + entries.length * ENTRY_BYTES);
  return true;
}

/**
 * Returns a PNG without the chunks that may hold a location, or undefined if it has none. The chunks are removed, because
 * overwriting them would break their checksums.
 */
function withoutPngChunks(png: Uint8Array): Uint8Array | undefined {
  const view = new DataView(png.buffer);
  let kept = 8;
  for (let at = kept; at < png.length;) {
    const chunk = png.subarray(at, at + 12 + (at + 4 > png.length ? 0 : view.getUint32(at)));
    const start = LATIN1.decode(chunk.subarray(4, 40));
    at += chunk.length;
    if (PNG_METADATA.test(start) || (/^(?:eXIf|..Xt)/i.test(start) && eraseLocation(chunk))) continue;
    png.set(chunk, kept);
    kept += chunk.length;
  }
  return kept < png.length ? png.subarray(0, kept) : undefined;
}
