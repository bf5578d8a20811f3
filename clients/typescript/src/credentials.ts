import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext, type SecureContextOptions } from "node:tls";

import { parseOptions } from "./arguments/request.js";
import { expandHome, variable } from "./base/spelling.js";

/**
 * What a client shows to nodes that serve only known callers, and how it recognises them. The files
 * are in PEM format and in UTF-8. They are read again for each connection, so they may be replaced.
 */
export interface Credentials {
  /** The token of this caller. */
  readonly token?: string | undefined;
  /** File with the CA of the nodes. Default: those of Node.js. */
  readonly tlsCa?: string | undefined;
  /** File with the certificate of this caller. */
  readonly tlsCert?: string | undefined;
  /** File with its private key. */
  readonly tlsKey?: string | undefined;
}

const FILES = { ca: "tlsCa", cert: "tlsCert", key: "tlsKey" } as const;

/** Checked credentials. */
export class Identity {
  readonly #credentials: Credentials;
  #tls: SecureContextOptions | undefined;

  /**
   * By default, the credentials are those of the environment: `TURNSTILE_TOKEN`,
   * `TURNSTILE_TLS_CA`, `TURNSTILE_TLS_CERT` and `TURNSTILE_TLS_KEY`.
   *
   * @throws RangeError or TypeError if they are not valid, Error if one of the `nodes` needs a file
   * that cannot be read.
   */
  constructor(credentials: unknown, nodes: readonly string[]) {
    const fields = parseOptions(credentials ?? fromEnvironment(), [
      "token",
      ...Object.values(FILES),
    ]);
    for (const [name, value] of Object.entries(fields)) {
      if (value !== undefined && typeof value !== "string") {
        throw new TypeError(`credentials.${name} must be a string`);
      }
    }
    this.#credentials = fields;
    if (!/^[\x21-\x7e]*$/.test(this.#credentials.token ?? "")) {
      throw new RangeError("credentials.token has characters that no token has");
    }
    if (nodes.some((node) => node.startsWith("https://"))) this.#tls = this.#readFiles();
  }

  /** The header with the token, if there is one. */
  get headers(): Record<string, string> {
    const { token } = this.#credentials;
    return token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /** The options for nodes with TLS. Files that cannot be read now are used as they were. */
  get tls(): SecureContextOptions {
    try {
      this.#tls = this.#readFiles();
    } catch {
      // They may be replaced at this moment.
    }
    return this.#tls ?? {};
  }

  #readFiles(): SecureContextOptions {
    const options: SecureContextOptions = { minVersion: "TLSv1.3" };
    for (const [option, name] of Object.entries(FILES)) {
      const file = this.#credentials[name];
      if (file === undefined) continue;
      addFile(options, option as keyof typeof FILES, file);
    }
    return options;
  }
}

/**
 * Adds the text of a PEM file to `options`.
 *
 * @throws Error if the file cannot be read or used. The message has nothing of its content.
 */
function addFile(options: SecureContextOptions, option: keyof typeof FILES, path: string): void {
  const field = `credentials.${FILES[option]}`;
  if (path.includes("-----BEGIN")) {
    throw new RangeError(`${field} must be the path of a file, and not the content of one`);
  }
  const bytes = readFileSync(expandHome(path));
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    options[option] = text;
    // A secure context ignores a CA that it cannot parse.
    if (option === "ca") new X509Certificate(text);
    else createSecureContext(options);
  } catch (cause) {
    const content = option === "key" ? "the unencrypted key of tlsCert" : "certificates";
    throw new RangeError(
      `${field} is ${JSON.stringify(path)}, which cannot be used (${(cause as Error).message}): ` +
        `the file must have ${content} in PEM format without indentation, saved as UTF-8`,
      { cause },
    );
  }
}

/** The credentials that clients use by default. */
export function fromEnvironment(): Credentials {
  return {
    token: variable("TURNSTILE_TOKEN"),
    tlsCa: variable("TURNSTILE_TLS_CA"),
    tlsCert: variable("TURNSTILE_TLS_CERT"),
    tlsKey: variable("TURNSTILE_TLS_KEY"),
  };
}

/** Splits an address into its scheme, `http` by default, and `host:port`. */
export function splitScheme(address: string): { scheme: "http" | "https"; authority: string } {
  const authority = address.replace(/^https?:\/\//, "");
  return { scheme: address.startsWith("https://") ? "https" : "http", authority };
}
