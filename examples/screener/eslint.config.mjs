export { default } from "../../clients/typescript/eslint.config.mjs"
