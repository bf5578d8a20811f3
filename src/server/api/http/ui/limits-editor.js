/** The list of limits that an operator edits. */
import { html } from "./dom.js";
import { LimitFields } from "./limit-fields.js";

/** @import { RateLimit } from "./types.js" */

const MOST_LIMITS = 8;

export class LimitsEditor {
  #list = html("div", { class: "stack" });
  #add = html("button", { type: "button" }, "Add a limit");
  element = html("div", { class: "stack" }, this.#list, html("div", {}, this.#add));
  /** @type {{fields: LimitFields, legend: HTMLElement, remove: HTMLElement}[]} */
  #rows = [];

  /** @param {RateLimit[]} limits */
  constructor(limits) {
    for (const limit of limits.length > 0 ? limits : [{}]) this.#append(limit);
    this.#add.addEventListener("click", () => {
      this.#append({}).querySelector("select")?.focus();
    });
  }

  /** Returns `null` while a field is empty or invalid. */
  read() {
    const fields = this.#rows.map((row) => row.fields);
    return fields.every((each) => each.isValid()) ? fields.map((each) => each.read()) : null;
  }

  /** @param {RateLimit} limit */
  #append(limit) {
    const remove = html("button", { type: "button", class: "remove" }, "Remove");
    const row = { fields: new LimitFields(limit), legend: html("legend"), remove };
    const fieldset = html("fieldset", {}, row.legend, row.fields.element, remove);
    remove.addEventListener("click", () => {
      this.#rows = this.#rows.filter((other) => other !== row);
      fieldset.remove();
      this.#renumber();
      this.#add.focus();
    });
    this.#rows.push(row);
    this.#list.append(fieldset);
    this.#renumber();
    return fieldset;
  }

  #renumber() {
    for (const [index, { legend, remove }] of this.#rows.entries()) {
      legend.textContent = `Limit ${index + 1}`;
      remove.ariaLabel = `Remove limit ${index + 1}`;
      remove.hidden = this.#rows.length === 1;
    }
    this.#add.hidden = this.#rows.length >= MOST_LIMITS;
    this.element.dispatchEvent(new Event("input", { bubbles: true }));
  }
}
