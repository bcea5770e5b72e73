// What the player uses of cea608.js, which is generated.

export class Cta608Parser {
  constructor(field: number, firstChannel: unknown, secondChannel: unknown);
  addData(seconds: number, bytes: number[]): void;
  cueSplitAtTime(seconds: number): void;
  reset(): void;
}
