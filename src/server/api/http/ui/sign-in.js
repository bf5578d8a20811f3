/** The form that asks for a token. */
import { hasToken, setToken } from "./api.js";
import { html } from "./dom.js";
import { sentence } from "./format.js";

/** @import { Refusal } from "./api.js" */

/**
 * @param {Refusal} refusal
 * @param {() => void} onToken
 */
export function signInForm(refusal, onToken) {
  const input = html("input", {
    type: "password",
    required: true,
    autocomplete: "off",
    // A header cannot carry other characters.
    pattern: "\\s*[!-~]+\\s*",
    title: "A token has only ASCII characters, and no spaces.",
  });
  const isExpected = refusal.status === 401 && !hasToken();
  const form = html(
    "form",
    { class: "card sign-in" },
    html("h1", {}, "This node needs a token"),
    html(
      "p",
      {},
      "A reader can look, and an operator can also make changes. ",
      html("code", {}, "turnstile token reader NAME"),
      " creates a token and its line for the access file. Only this tab keeps the token.",
    ),
    !isExpected && html("p", { class: "banner bad", role: "alert" }, sentence(refusal.message)),
    html("label", {}, "Token", input),
    html("button", { class: "primary" }, "Sign in"),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    setToken(input.value.trim());
    onToken();
  });
  return form;
}
