/** A modal dialog that states the effect of a change before the operator makes it. */
import { Refusal } from "./api.js";
import { html } from "./dom.js";
import { sentence } from "./format.js";
import { patch } from "./patch.js";
import { announce } from "./status.js";

/**
 * @typedef {object} Change
 * @property {string} title
 * @property {string} verb The text of the button that makes the change.
 * @property {HTMLElement} [fields] Sends an `input` event whenever the effect may have changed.
 * @property {() => string[]} effect
 * @property {() => Promise<void>} apply
 */

/** @param {Change} change */
export function confirmChange({ title, verb, fields, effect, apply }) {
  const effects = html("ul", { id: "effect", "aria-live": "polite" });
  const failure = html("div", { role: "alert" });
  const cancel = html("button", { type: "button", autofocus: fields === undefined }, "Cancel");
  const submit = html("button", { class: "primary" }, verb);
  const form = html(
    "form",
    { class: "stack" },
    html("h2", { id: "change", class: "name" }, title),
    fields,
    html("div", { class: "effect" }, html("h3", {}, "What will happen"), effects),
    failure,
    html("div", { class: "controls" }, cancel, submit),
  );
  const dialog = html(
    "dialog",
    { "aria-labelledby": "change", "aria-describedby": "effect" },
    form,
  );

  const showEffect = () => {
    patch(effects, ...effect().map((text) => html("li", {}, text)));
  };
  const send = async () => {
    // Unlike `disabled`, this leaves the focus on the button.
    submit.ariaDisabled = "true";
    patch(failure);
    try {
      await apply();
      dialog.close();
      announce(`Done: ${title}`);
    } catch (error) {
      patch(failure, html("p", { class: "banner bad" }, explain(error)));
    }
    submit.ariaDisabled = null;
  };
  form.addEventListener("input", showEffect);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (submit.ariaDisabled === null) void send();
  });
  cancel.addEventListener("click", () => {
    dialog.close();
  });
  dialog.addEventListener("close", () => {
    dialog.remove();
  });
  showEffect();
  document.body.append(dialog);
  dialog.showModal();
}

/** @param {unknown} error */
function explain(error) {
  if (error instanceof Refusal) return sentence(error.message);
  return "The node did not answer, so the change may or may not be in force. It is safe to repeat.";
}
