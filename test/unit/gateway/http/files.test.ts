import { nameIn, rangeOf } from '../../../../src/gateway/http/files';

test.each([
  [undefined, undefined],
  ['bytes=0-', [0, 100]],
  ['bytes=10-19', [10, 20]],
  ['bytes=90-500', [90, 100]],
  ['bytes=-10', [90, 100]],
  ['bytes=-500', [0, 100]],
  ['bytes=100-', 'outside'],
  ['bytes=-0', 'outside'],
  ['bytes=9-1', undefined],
  ['bytes=0-1,5-6', undefined],
])(
  'for a 100-byte file, the Range header %s is clamped to the file, ignored, or found unsatisfiable',
  (header, range) => {
    expect(rangeOf(header, 100)).toEqual(range);
  },
);

test.each([
  ['attachment; filename=a.png', 'a.png'],
  ['attachment; filename="a; b.png"; size=1', 'a; b.png'],
  ["attachment; filename=x; filename*=UTF-8''Gr%C3%BC%C3%9Fe.png", 'Grüße.png'],
  [Buffer.from('inline; filename="Grüße.png"').toString('latin1'), 'Grüße.png'],
  ['attachment; filename="../../x"', 'x'],
  ['', 'file'],
])('an upload gets a safe file name from the Content-Disposition header %j', (disposition, name) => {
  expect(nameIn(disposition)).toBe(name);
});
