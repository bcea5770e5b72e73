// The rules for new JavaScript, tests included. test/lint runs them from the repository's root.
import js from "@eslint/js";
import globals from "globals";

export default [
	js.configs.recommended,
	{ languageOptions: { globals: { ...globals.browser, ...globals.audioWorklet } } },
	{ files: ["**/*.mjs", "**/test/**"], languageOptions: { globals: globals.node } },
];
