export const style: () => CSSStyleSheet;
