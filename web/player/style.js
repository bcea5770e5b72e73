// The look of the player.

import { styleSheet } from "../element.js";

export const style = styleSheet(`
  :host { display: block; position: relative; background: #000; color: #fff; font: 14px/1.3 system-ui, sans-serif; aspect-ratio: 16 / 9; overflow: hidden }
  :host([hidden]), [hidden] { display: none !important }
  #stage { position: absolute; inset: 0; outline: none; container-type: size; -webkit-tap-highlight-color: transparent }
  canvas, video, img { position: absolute; inset: 0; width: 100%; height: 100%; object-fit: contain }
  img { background: #000 }

  #middle { position: absolute; inset: 0; display: grid; place-content: center; justify-items: center; gap: 12px; padding: 16px; text-align: center; background: #0007; pointer-events: none }
  #state { margin: 0; font-size: 1.15em; overflow-wrap: anywhere; text-shadow: 0 1px 3px #000 }
  :is([data-state=live], [data-state=replay], [data-state=paused]) #middle { background: none }
  :is([data-state=live], [data-state=replay], [data-state=paused]:not(.bare)) #state { position: absolute; clip-path: inset(50%) }
  #spinner { width: 32px; height: 32px; border: 3px solid #fff4; border-top-color: currentColor; border-radius: 50%; animation: turn 1s linear infinite }
  @keyframes turn { to { rotate: 1turn } }
  @media (prefers-reduced-motion) { #spinner { animation: none } }

  button { display: inline-flex; gap: 6px; align-items: center; justify-content: center; flex: none; min-width: 40px; height: 40px; padding: 0; border: 0; border-radius: 20px; background: none; color: inherit; font: inherit; cursor: pointer }
  @media (hover: hover) { #bar button:hover { background: #fff3 } }
  svg { width: 24px; height: 24px; fill: none; stroke: currentColor; stroke-width: 2; stroke-linecap: round; stroke-linejoin: round }
  svg:is([data-icon=play], [data-icon=pause]) { fill: currentColor }
  :is(button, select, input):focus-visible { outline: 2px solid var(--moq-accent, #6cf); outline-offset: -2px }
  #details[aria-pressed=true] { color: var(--moq-accent, #6cf) }
  #resume { width: 64px; height: 64px; border-radius: 50%; background: #000a; pointer-events: auto }
  #resume svg { width: 36px; height: 36px }
  #unmute, #note { position: absolute; inset: 8px auto auto 8px; margin: 0; background: #000b }
  #unmute { padding: 0 14px 0 10px }
  #note { margin-right: 8px; padding: 8px; border-radius: 4px; pointer-events: none }
  #unmute:not([hidden]) + #note { top: 56px }
  #lastshow { padding: 0 18px; border: 1px solid #fff8; background: #000a; pointer-events: auto }
  #corner { position: absolute; inset: 8px 8px auto auto; display: grid; gap: 6px; justify-items: end; max-width: calc(100% - 16px); pointer-events: none }
  #recording { padding: 4px 10px; border-radius: 4px; background: #000b; line-height: 32px }
  #livenow { padding: 0 16px; background: #c00; font-weight: 600; pointer-events: auto }
  #corner:has(> :not([hidden])) ~ #facts { top: 100px }
  .audio-only :is(canvas, video) { opacity: .3 }
  #facts { position: absolute; inset: 8px 8px auto auto; max-width: calc(100% - 32px); overflow: hidden; margin: 0; padding: 8px; border-radius: 4px; background: #000b; font-size: 12px }

  #bar { position: absolute; inset: auto 0 0; display: flex; gap: 2px; align-items: center; padding: 20px 6px 4px; background: linear-gradient(transparent, #000c); transition: opacity .2s }
  .idle #bar:not(:has(:focus-visible)) { opacity: 0 }
  .idle { cursor: none }
  @media (hover: none) { .idle #bar { pointer-events: none } }
  #volume { width: 80px; accent-color: currentColor; color: inherit }
  #badge { flex: 1; padding-inline: 8px; white-space: nowrap; visibility: hidden }
  #badge::before { content: ""; display: inline-block; width: 8px; height: 8px; margin-inline-end: 6px; border-radius: 50%; background: #f33 }
  [data-state=live] #badge { visibility: visible }
  #bar:has(#seek:not([hidden])) { padding-top: 40px }
  #seek { position: absolute; inset: auto 12px 42px; width: calc(100% - 24px); height: 24px; margin: 0; accent-color: var(--moq-accent, #6cf); cursor: pointer }
  #time { padding-inline: 6px; white-space: nowrap; font-variant-numeric: tabular-nums }
  #time:empty { display: none }
  #golive { padding: 0 10px; white-space: nowrap }
  :not([data-state=live]) > #bar #badge { min-width: 0; padding: 0; overflow: hidden }
  #menu { position: absolute; inset: auto 6px 46px auto; z-index: 1; box-sizing: border-box; width: min(20em, 100cqw - 12px); max-height: calc(100cqh - 50px); overflow-y: auto; padding: 0 12px; border-radius: 8px; background: #111e }
  #menu label { display: flex; gap: 12px; align-items: center; justify-content: space-between; white-space: nowrap }
  select { min-width: 0; width: 60%; height: 40px; border: 0; background: none; color: inherit; font: inherit; text-overflow: ellipsis }
  option { color: #000; background: #fff }
  @container (max-width: 480px) { #volume, #details { display: none } }
  @container (max-width: 400px) { #golive:not([hidden]) ~ #settings:not([hidden]) ~ #float { display: none } }
  .stopped :is(#play, #sound, #volume) { visibility: hidden }
  .bare :is(#bar, #unmute, #resume) { display: none }
`);
