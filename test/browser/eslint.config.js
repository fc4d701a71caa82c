import js from "@eslint/js";
import globals from "globals";

// Paths are relative to the root of the repository, where make browser runs eslint.
export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error", "no-eval": "error", "no-implied-eval": "error", "no-shadow": "error", "no-var": "error", "prefer-const": "error" } },
  {
    files: ["reports/web/*.js"],
    languageOptions: { globals: globals.browser },
    rules: {
      "no-restricted-properties": ["error", ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map((property) => ({ property, message: "What a broker sent stays text." }))],
    },
  },
  { files: ["test/browser/*.js"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
