// Makes MP4 boxes: of numbers, which take four bytes each, text and bytes.

export const box = (name, ...parts) => {
  const body = Buffer.concat(parts.map((p) => (typeof p === "number" ? u32(p) : Buffer.from(p))));
  return Buffer.concat([u32(body.length + 8), Buffer.from(name), body]);
};

const u32 = (n) => { const b = Buffer.alloc(4); b.writeInt32BE(n | 0); return b; };

/** A fragment of two pictures, three and two bytes long. */
export const fragment = () => new Uint8Array(Buffer.concat([
  box("moof", box("traf",
    box("tfhd", 0x020000, 1),
    box("tfdt", 0x01000000, 0, 90_000),
    box("trun", 0x01000b01, 2, 0, 3000, 3, 6000, 3000, 2, -3000))),
  box("mdat", "abcde"),
]));

/** The head of a track with 90,000 units a second. */
export const head = () => box("moov", box("trak", box("mdia", box("mdhd", 0, 0, 0, 90_000, 0, 0))));
